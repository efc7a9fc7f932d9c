package dev.primacy.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.localcluster.AcknowledgedWriter.Comparison;
import dev.primacy.localcluster.AcknowledgedWriter.Gap;
import dev.primacy.localcluster.WriterHistory.Failover;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class PlaygroundViewTest {

  private static final Failover GOOD =
      new Failover(
          new Gap(Duration.ofMillis(412), "connection refused"), new Comparison(1368, List.of()));

  private static PlaygroundView view(List<Failover> failovers, OptionalLong postmaster) {
    return new PlaygroundView(
        Answers.status(),
        HistoryResponse.newBuilder().addOperations(Answers.failover()).build(),
        1400,
        failovers,
        postmaster,
        "host=127.0.0.1",
        "http://127.0.0.1:17420/",
        "./primacy");
  }

  @Test
  void showsWhatRunsWhatTheWriterSawAndWhatToTry() {
    assertThat(
            view(List.of(GOOD), OptionalLong.of(4711))
                .render(TerminalCapabilities.PLAIN, ZoneOffset.UTC))
        .contains(
            "orders  writes work  epoch 2  steady  primary n2",
            "managers  m1 follows  m2 leads  m3 is unreachable",
            "writer    1400 rows acknowledged; last write gap 0.41 s, 1368 rows checked, 0 lost",
            "         40      2  2026-11-22 20:40:00 +00:00  n1 crashed  confirmed -> n2",
            "try       kill -9 4711    # the primary's postmaster",
            "          ./primacy explain",
            "connect   psql \"host=127.0.0.1\"",
            "page      http://127.0.0.1:17420/");
  }

  @Test
  void aLossIsReportedAsLoudlyAsNoLoss() {
    Failover bad = new Failover(GOOD.gap(), new Comparison(1368, List.of(7, 8)));
    assertThat(PlaygroundView.describeFailover(bad, TerminalCapabilities.PLAIN))
        .isEqualTo("write gap 0.41 s, 1368 rows checked, 2 lost");
    assertThat(PlaygroundView.describeFailover(bad, new TerminalCapabilities(true, false)))
        .startsWith("\033[1;31m");
  }

  @Test
  void beforeTheFirstFaultThereIsNoGap() {
    assertThat(
            view(List.of(), OptionalLong.empty())
                .render(TerminalCapabilities.PLAIN, ZoneOffset.UTC))
        .contains(
            "writer    1400 rows acknowledged, no write gap yet",
            "try       (the primary is not running now)");
  }
}
