package dev.primacy.core.candidate;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.view.ClusterView;
import org.junit.jupiter.api.Test;

/** The proof finds its candidates itself, so a caller cannot pass it a forecast. */
final class PromotionProofTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").begin().silent("a", 60_000);

  @Test
  void aStandbyThatStillStreamsCountsOnlyForTheForecast() {
    cluster.candidate("b", "1:100");

    ClusterView view = cluster.view();
    assertThat(new FailoverForecast(view, FailoverCandidate.listPotential(view)).isFenced())
        .isTrue();
    assertThat(isProven("b")).isFalse();

    cluster.candidate("c", "1:100");
    assertThat(isProven("b")).isTrue();
  }

  @Test
  void aCandidateThatIsAheadIsNoEvidenceForOneThatLacksItsWal() {
    cluster.candidate("b", "1:100").candidate("c", "1:150");

    assertThat(isProven("b")).isFalse();
    assertThat(isProven("c")).isTrue();
  }

  @Test
  void theChosenNodeMustHaveDetachedItself() {
    cluster.withNode("d", aStandby().build()).candidate("b", "1:100").candidate("c", "1:100");

    assertThat(isProven("d")).isFalse();
  }

  private boolean isProven(String name) {
    ClusterView view = cluster.view();
    FailoverCandidate chosen =
        FailoverCandidate.listPotential(view).stream()
            .filter(each -> each.node().equals(node(name)))
            .findFirst()
            .orElseThrow();
    return PromotionProof.prove(view, (ChoosingPrimary) view.state().operation(), chosen)
        .isPresent();
  }
}
