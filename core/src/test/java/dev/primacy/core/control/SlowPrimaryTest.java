package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ManagerId;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A primary whose reports were late again and again may be silent for longer. */
final class SlowPrimaryTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final Controller controller = new Controller(cluster.state(), 1, new TreeMap<>());
  private MonoTime now = new MonoTime(0);

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a punctual primary,        a, 0,    0,   0,  1200",
    "two stalls are no pattern, a, 2, 1000,   0,  1200",
    "a slow primary,            a, 3, 1000,   0,  3000",
    "the limit has an end,      a, 3, 9000,   0, 10000",
    "a minute later,            a, 3, 1000, 240,  1200",
    "a slow standby,            b, 3, 1000,   0,  1200"
  })
  void isFrozenAfter(
      String why, String slow, int late, int gapMillis, int punctual, int expectedMillis) {
    report(slow, 0);
    for (int i = 0; i < late + punctual; i++) {
      report(slow, i < late ? gapMillis : 250);
    }
    report("a", 0);
    MonoTime last = now;

    while (controller.view(now).judgement().verdict() != Verdict.FROZEN
        && now.millisSince(last) < 60_000) {
      now = now.plus(Duration.ofMillis(100));
      NodeId primary = new NodeId("a");
      controller.on(
          new ControllerInput.Probed(
              primary, new ProbeResult(new ManagerId("m1"), ProbeResult.Answer.MUTE, now)),
          now);
      controller.on(
          new ControllerInput.Asked(primary, new NodeId("b"), ProbeResult.Answer.MUTE), now);
    }

    assertThat(now.millisSince(last)).as(why).isEqualTo(expectedMillis);
  }

  @Test
  void aSlowServerCountsAlthoughItsAgentIsPunctual() {
    ObservedServer running = cluster.sights().report("a").server();
    for (int i = 0; i <= 6; i++) {
      cluster.sees("a", i % 2 == 0 ? running : new ObservedServer.Unresponsive("no answer"));
      report("a", 500);
    }

    assertThat(controller.view(now).times().silent()).hasSeconds(3);
  }

  private void report(String node, int afterMillis) {
    now = now.plus(Duration.ofMillis(afterMillis));
    controller.on(new ControllerInput.Reported(cluster.sights().report(node)), now);
  }
}
