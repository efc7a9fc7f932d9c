package dev.primacy.core.cluster;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch.Origin;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.FencingEvidence.Count;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.wal.Lineage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The log refuses a choice of b whose evidence has a gap. Primary a has the rule 1 of (b, c). */
final class ChoiceCheckTest {

  private static final Epoch FIRST = new Epoch(1);
  private static final Epoch SECOND = new Epoch(2);
  private static final NodeId A = node("a");
  private static final NodeId B = node("b");
  private static final NodeId C = node("c");
  private static final FencingEvidence STOPPED = new FencingEvidence.AgentConfirmed(FIRST, A);
  private static final Completeness HELD =
      new Completeness.FinalPosition(FIRST, B, Texts.at("1:100"));

  private ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b").withStandby("c");

  @Test
  void aChoiceNeedsAFenceAndCompleteness() {
    cluster.begin();

    assertThat(isAccepted(STOPPED, HELD)).isTrue();
    assertThat(isAccepted(List.of(), List.of(HELD))).isFalse();
    assertThat(isAccepted(List.of(STOPPED), List.of())).isFalse();
    assertThat(isAccepted(new FencingEvidence.AgentConfirmed(FIRST, C), HELD)).isFalse();
  }

  @Test
  void anUnconfirmedChoiceAndTheEpochBeforeItBothNeedEvidence() {
    cluster.begin().choosePromotion("c", "1:100", "b", 1).begin();
    var earlier = new FencingEvidence.Earlier(FIRST, A);
    var second = new FencingEvidence.AgentConfirmed(SECOND, C);
    var later = new Completeness.LaterPosition(FIRST, SECOND, B);
    var heldSecond = new Completeness.FinalPosition(SECOND, B, Texts.at("1:100"));

    assertThat(isAccepted(List.of(earlier, second), List.of(later, heldSecond))).isTrue();
    assertThat(isAccepted(List.of(earlier), List.of(later, heldSecond))).isFalse();
    assertThat(isAccepted(List.of(second), List.of(later, heldSecond))).isFalse();
    assertThat(isAccepted(List.of(earlier, second), List.of(later))).isFalse();
    assertThat(isAccepted(List.of(earlier, second), List.of(heldSecond))).isFalse();
  }

  @Test
  void theLogCountsTheQuorumItself() {
    cluster.begin();

    assertThat(isAccepted(detached(count(B, C)), intact(count(B, C)))).isTrue();
    for (Count tooFew : List.of(count(B), count(B, B), count(B, A))) {
      assertThat(isAccepted(detached(tooFew), HELD)).as("%s", tooFew).isFalse();
      assertThat(isAccepted(STOPPED, intact(tooFew))).as("%s", tooFew).isFalse();
    }
  }

  @Test
  void aPendingRuleNeedsItsOwnQuorum() {
    Count ofActive = count(B, C);
    cluster.pendingRule(1, "c").begin();

    assertThat(isAccepted(detached(ofActive, count(C)), HELD)).isTrue();
    assertThat(isAccepted(detached(ofActive), HELD)).isFalse();
    assertThat(isAccepted(STOPPED, intact(ofActive))).isFalse();
  }

  /** While 2 of (b, c) changes to 1 of (c), b alone may acknowledge a commit. */
  @Test
  void theMixtureOfTwoRulesNeedsItsOwnQuorum() {
    cluster.pendingRule(2, "b c").activate();
    Count ofActive = count(C);
    cluster.pendingRule(1, "c").begin();
    Count ofMixture = new Count(LoggedDurabilityRule.MIXTURE, List.of(B, C), 2);

    assertThat(isAccepted(detached(ofActive, count(C), ofMixture), HELD)).isTrue();
    assertThat(isAccepted(detached(ofActive, count(C)), HELD)).isFalse();
  }

  @Test
  void onlyItsMarkerShowsAReinstatement() {
    cluster.begin().choose(Origin.REINSTATED, "a", "1:100", "b", 1).begin();
    List<FencingEvidence> fences = List.of(STOPPED, new FencingEvidence.AgentConfirmed(SECOND, A));
    var second = new Completeness.FinalPosition(SECOND, B, Texts.at("1:100"));

    assertThat(isAccepted(fences, List.of(new Completeness.LaterMarker(FIRST, SECOND, B), second)))
        .isTrue();
    assertThat(
            isAccepted(fences, List.of(new Completeness.LaterTimeline(FIRST, SECOND, B), second)))
        .isFalse();
  }

  @Test
  void aStandbyCannotBeReinstated() {
    cluster.begin();

    assertThatIllegalStateException()
        .isThrownBy(() -> cluster.choose(Origin.REINSTATED, "b", "1:100", "c", 1))
        .withMessageContaining("does not fit");
  }

  @Test
  void noQuorumCountsAfterAPause() {
    cluster.paused().resumed().begin();

    assertThat(isAccepted(STOPPED, HELD)).isTrue();
    assertThat(isAccepted(detached(count(B, C)), HELD)).isFalse();
    assertThat(isAccepted(STOPPED, intact(count(B, C)))).isFalse();
  }

  @Test
  void onlyARuleWithoutStandbysAllowsALimitedLoss() {
    cluster.begin();
    assertThat(isAccepted(STOPPED, floorHeld())).isFalse();

    cluster = aCluster(Policy.ASYNC).withPrimary("a").withStandby("b").begin();
    assertThat(isAccepted(STOPPED, floorHeld())).isTrue();
    assertThat(isAccepted(detached(), floorHeld())).isFalse();
  }

  @Test
  void evidenceThatTheRecordContradictsIsRefused() {
    cluster.begin();

    assertThat(isAccepted(new FencingEvidence.Earlier(FIRST, A), HELD)).isFalse();
    assertThat(isAccepted(new FencingEvidence.SelfChosen(FIRST, A), HELD)).isFalse();
    var expired = new FencingEvidence.LeaseExpired(FIRST, A, List.of(count(B, C)), false);
    assertThat(isAccepted(expired, HELD)).isFalse();
    assertThat(isAccepted(STOPPED, new Completeness.OwnPrimary(FIRST, B))).isFalse();
    assertThat(isAccepted(STOPPED, new Completeness.LaterMarker(FIRST, SECOND, B))).isFalse();
  }

  @Test
  void anOperatorsWordCountsOnlyIfTheLogHasIt() {
    var down = new FencingEvidence.OperatorOverride(FIRST, A, "an operator");
    var loss = new Completeness.LossAccepted(FIRST, B, Optional.empty(), 0, "an operator");

    force(false, Optional.empty());
    assertThat(isAccepted(down, HELD)).isFalse();
    assertThat(isAccepted(STOPPED, loss)).isFalse();

    force(true, Optional.of(new ForcedFailover.Accepted(0, Optional.empty())));
    assertThat(isAccepted(down, loss)).isTrue();
    var more = new Completeness.LossAccepted(FIRST, B, Optional.of(1L), 1, "an operator");
    assertThat(isAccepted(down, more)).isFalse();
  }

  private void force(boolean isDown, Optional<ForcedFailover.Accepted> loss) {
    var request =
        new ForcedFailover(cluster.state().epoch().next(), A, B, isDown, loss, "an operator");
    var cause = new EpochCause(A, Verdict.UNREACHABLE, List.of());
    cluster.apply(new ReplicatedCommand.BeginForcedFailover(request, cause));
  }

  private LoggedDurabilityRule newestRule() {
    return cluster.state().primaryEpochs().getFirst().newestRule();
  }

  /** Claims that these nodes are enough for the newest rule. */
  private Count count(NodeId... nodes) {
    return new Count(newestRule().number(), List.of(nodes), 1);
  }

  private Completeness floorHeld() {
    return new Completeness.FloorHeld(FIRST, newestRule().number(), B, 0, OptionalLong.of(0));
  }

  private static FencingEvidence detached(Count... counts) {
    return new FencingEvidence.QuorumDetached(FIRST, A, List.of(counts));
  }

  private static Completeness intact(Count count) {
    return new Completeness.QuorumIntact(FIRST, count);
  }

  private boolean isAccepted(FencingEvidence fence, Completeness completeness) {
    return isAccepted(List.of(fence), List.of(completeness));
  }

  private boolean isAccepted(List<FencingEvidence> fences, List<Completeness> completeness) {
    ClusterState state = cluster.state();
    var choice =
        new PrimaryChoice(
            B,
            Origin.PROMOTED,
            Texts.at("1:100"),
            Lineage.FIRST,
            fences,
            completeness,
            List.of(),
            List.of(),
            1,
            state.timelines().last() + 1,
            0);
    var command = new ReplicatedCommand.Choose(state.epoch(), choice);
    return !state.apply(command, state.revision(), state.revision() + 1, 0).equals(state);
  }
}
