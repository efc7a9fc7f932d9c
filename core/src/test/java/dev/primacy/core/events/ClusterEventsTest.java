package dev.primacy.core.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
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
    events.logChanges(cluster.view(), Optional.empty());

    cluster.given(v -> v.judged(Verdict.CRASHED)).memory("a", m -> m.accepted(2, 1, 99));
    events.logChanges(cluster.view(), Optional.empty());

    assertThat(lines).containsExactly("the last confirmed primary is a (epoch 1)");
  }
}
