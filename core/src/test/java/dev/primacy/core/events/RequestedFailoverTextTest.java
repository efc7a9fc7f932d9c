package dev.primacy.core.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.ForcedFailover;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only an operator's failover is called forced. */
final class RequestedFailoverTextTest {
  @ParameterizedTest
  @CsvSource({"ada, true", "the managers, false"})
  void theLogsSayWhetherItWasForced(String by, boolean isForced) {
    ClusterBuilder cluster = ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
    ClusterState before = cluster.state();
    cluster.apply(
        new ReplicatedCommand.BeginForcedFailover(
            new ForcedFailover(
                new Epoch(2), Texts.node("a"), Texts.node("b"), false, Optional.empty(), by),
            new EpochCause(Texts.node("a"), Verdict.PROMOTION_FAILED, List.of())));
    List<String> lines = new ArrayList<>();
    new StateChanges(before, cluster.state(), line -> lines.add(line.text()))
        .logAll(Optional.empty());
    VerdictText.describeFailoverCause(cluster.state()).ifPresent(lines::add);

    assertThat(lines).hasSize(2).allMatch(line -> line.contains("forced") == isForced);
  }
}
