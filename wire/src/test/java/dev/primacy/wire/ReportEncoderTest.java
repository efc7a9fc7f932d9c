package dev.primacy.wire;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReportEncoderTest {
  private static final ServerDetails DETAILS =
      ServerDetails.newBuilder().setServerVersion("17.5").build();
  private static final ServerDetails LAGGING =
      DETAILS.toBuilder()
          .putStandbyLags("b", LagTimes.newBuilder().setFlushMillis(3).build())
          .build();
  private static final ObservedServer DOWN = new ObservedServer.Down(false);

  private final ReportEncoder encoder = new ReportEncoder();
  private final ReportDecoder decoder = new ReportDecoder();
  private long asked;

  @Test
  void everyReportIsRestoredAfterEveryOther() {
    List<AgentReport> all = new ArrayList<>();
    for (ServerDetails details : List.of(DETAILS, LAGGING, ServerDetails.getDefaultInstance())) {
      RoundTripTest.servers().forEach(server -> all.add(report(server, details).build()));
      all.add(ReportMapper.write(RoundTripTest.report(DOWN, new Goal.Enrol(19)), details));
    }
    all.forEach(first ->
        all.forEach(second -> {
          assertRestored(first);
          assertRestored(second);
        }));
  }

  @Test
  void newLagTimesAndANewStateOfTheServerRepeatNothingElse() {
    assertRestored(report(new ObservedServer.Absent(), DETAILS).build());

    AgentMessage next = encoder.encode(report(DOWN, LAGGING).build());

    assertThat(next.hasUpdate()).isTrue();
    assertThat(next.getUpdate().hasDetails()).isFalse();
  }

  @Test
  void anUnknownStateOfTheServerDoesNotSpoilLaterReports() {
    AgentReport.Builder unknown = report(DOWN, DETAILS);
    unknown.getFactsBuilder().clearServer();

    assertThat(decoder.decode(encoder.encode(unknown.build()))).isEmpty();
    assertRestored(report(DOWN, DETAILS).build());
  }

  @Test
  void anUpdateNeverContinuesTheReportBeforeAnUnreadableOne() {
    assertRestored(report(DOWN, DETAILS).build());
    AgentReport unreadable = report(DOWN, DETAILS).setNode("?").build();

    assertThat(decoder.decode(encoder.encode(unreadable))).isEmpty();
    assertThat(decoder.decode(encoder.encode(unreadable))).isEmpty();
  }

  private AgentReport.Builder report(ObservedServer server, ServerDetails details) {
    return ReportMapper.write(RoundTripTest.report(server, new Goal.Enrol(18)), details).toBuilder()
        .setAskedNanos(++asked);
  }

  private void assertRestored(AgentReport report) {
    assertThat(decoder.decode(encoder.encode(report)))
        .isPresent()
        .isEqualTo(ReportMapper.read(report));
    assertThat(decoder.details()).isEqualTo(report.getDetails());
  }
}
