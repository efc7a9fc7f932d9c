package dev.primacy.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ReportGapsTest {

  private static final ClusterId ORDERS = new ClusterId("orders");
  private static final NodeId NODE = new NodeId("a");
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Duration STALL = Duration.ofSeconds(4);

  private MonoTime now = new MonoTime(0).minusMillis(10_000); // just before a window ends
  private final ReportGaps gaps = new ReportGaps(Duration.ofSeconds(1), now);
  private long agent = 1;

  @BeforeEach
  void reportPunctually() {
    reportFor(Duration.ofSeconds(1));
  }

  @Test
  void showsAStallForAtLeastFiveMinutesAndAtMostTen() {
    reportAfter(STALL);
    reportFor(Duration.ofMinutes(5));
    assertThat(gaps.findLongest(ORDERS, NODE, now)).hasValue(STALL);
    reportFor(Duration.ofMinutes(5));
    assertThat(gaps.findLongest(ORDERS, NODE, now)).hasValue(INTERVAL);
  }

  @Test
  void aRestartOfTheAgentIsNoSilenceAndKeepsEarlierOnes() {
    reportAfter(STALL);
    agent++;
    reportAfter(Duration.ofSeconds(30));
    assertThat(gaps.findLongest(ORDERS, NODE, now)).hasValue(STALL);
  }

  @Test
  void aStallOfTheManagerIsNoSilenceOfTheNode() {
    now = now.plus(STALL);
    reportAfter(Duration.ofSeconds(1)); // the loop runs again before the report is read
    assertThat(gaps.findLongest(ORDERS, NODE, now)).hasValue(INTERVAL);
    reportAfter(STALL);
    assertThat(gaps.findLongest(ORDERS, NODE, now)).hasValue(STALL);
  }

  @Test
  void anOutageIsNoStall() {
    reportAfter(Duration.ofSeconds(301));
    assertThat(gaps.findLongest(ORDERS, NODE, now)).hasValue(INTERVAL);
  }

  @Test
  void forgetsANodeThatIsGone() {
    runFor(Duration.ofMinutes(10));
    assertThat(gaps.findLongest(ORDERS, NODE, now)).isEmpty();
  }

  private void reportFor(Duration length) {
    for (long i = 0; i < length.dividedBy(INTERVAL); i++) {
      reportAfter(INTERVAL);
    }
  }

  private void reportAfter(Duration gap) {
    runFor(gap);
    gaps.recordReport(ORDERS, NODE, agent, now);
  }

  private void runFor(Duration length) {
    for (long i = 0; i < length.dividedBy(INTERVAL); i++) {
      now = now.plus(INTERVAL);
      gaps.recordIteration(now);
    }
  }
}
