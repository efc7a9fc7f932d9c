package dev.primacy.core.operation;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a promotion with full evidence counts as lossy, which drops the failover slots. */
final class PossibleLossTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").keepTimelineIds();

  @Test
  void aNodeThatJoinsWithDiscardedDataCastsNoDoubt() {
    registerOutdatedNode();
    cluster.begin();
    assertThat(isPromotionLossy()).isFalse();
  }

  /** The promotion after that recovery has answered for all that the node may know. */
  @Test
  void norDoesANodeThatReturnsAfterARecovery() {
    cluster.recovered("a");
    assertThat(isPromotionLossy()).isTrue();
    cluster.apply(
        new ReplicatedCommand.Confirm(
            cluster.state().epoch(),
            cluster.state().primaryEpochs().getLast().writtenLineage(),
            List.of()));
    registerOutdatedNode();
    cluster.begin().choosePromotion("c", "11:200", "b", 1);
    assertThat(cluster.state().primaryEpochs().getLast().timeline().mayHaveLostCommits()).isFalse();
  }

  /** The history keeps only 32 operations. */
  @ParameterizedTest
  @ValueSource(ints = {1, 40})
  void aRecoveryWithoutSomeNodesCastsDoubtOnEveryAttempt(int attempts) {
    cluster.recovered("a");
    for (int i = 0; i < attempts; i++) {
      cluster.apply(
          new ReplicatedCommand.BeginForcedFailover(
              new ForcedFailover(
                  cluster.state().epoch().next(),
                  node("a"),
                  node("b"),
                  true,
                  Optional.empty(),
                  "an operator"),
              new EpochCause(node("a"), Verdict.UNKNOWN, List.of())));
    }
    assertThat(isPromotionLossy()).isTrue();
  }

  private void registerOutdatedNode() {
    cluster.apply(
        new ReplicatedCommand.Register(node("d"), NodeSettings.forAddress("d:5432"), true));
  }

  private boolean isPromotionLossy() {
    cluster.choosePromotion("b", "1:100", "c", 1);
    return cluster.state().primaryEpochs().getLast().timeline().mayHaveLostCommits();
  }
}
