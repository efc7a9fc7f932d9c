package dev.primacy.core.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ClusterEventsTest {
  @Test
  void aManagerThatHasMissedAFailoverDoesNotCallTheStoppedPrimaryCrashed() {
    ClusterBuilder cluster = ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
    List<String> lines = new ArrayList<>();
    var events =
        new ClusterEvents(Object::toString, line -> lines.add(line.text()), cluster.view().now());
    events.logChanges(cluster.view(), Optional.empty(), 0);

    cluster.given(v -> v.judged(Verdict.CRASHED)).memory("a", m -> m.accepted(2, 1, 99));
    events.logChanges(cluster.view(), Optional.empty(), 0);

    assertThat(lines).containsExactly("the last confirmed primary is a (epoch 1)");
  }

  @Test
  void newClientsThatFailAreAnOutageFromTheFirstFailedProbe() {
    ClusterBuilder cluster = ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
    var probe =
        new ClientProbeResult(
            ClientProbeResult.State.FAILED, "too many clients", Duration.ofSeconds(9));
    cluster.facts("a", f -> f.condition(HostCondition.UNKNOWN.withClientProbe(probe)));
    var events = new ClusterEvents(Object::toString, _ -> {}, cluster.view().now());

    events.logChanges(cluster.view(), Optional.empty(), 100_000);
    events.logChanges(cluster.view(), Optional.empty(), 100_000);

    assertThat(events.getOutages().all())
        .containsExactly(Outage.begin(91_000, "new clients failed: too many clients"));
  }
}
