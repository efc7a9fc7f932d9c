package dev.primacy.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.ContractWorld.Commit;
import dev.primacy.core.node.ContractWorld.Hold;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the detachment of a standby while its replay is blocked or an archive feeds it. The standby
 * must acknowledge no more commits. Its reported end must be what its disk holds, and a promotion
 * must keep all of it.
 *
 * <p>The WAL receiver behaves alike in all three cases. It goes on while the replay is blocked.
 * Once ended, it comes back only when all local WAL is replayed.
 *
 * <p>The cases differ in how they end. A restart ends a pause and a conflict, but not a delay. A
 * promotion ends a pause and a delay, but must wait for a conflict until the blocking reader is
 * ended.
 */
public abstract class FailoverCandidateContract extends ContractSteps {

  private static final int SMALL = 100;
  private static final Timeline SECOND = new Timeline(2, 4711);

  private SyncStandbyGrant b = new SyncStandbyGrant(new NodeId("b"), 1);

  @ParameterizedTest
  @EnumSource
  void receiverGoesOnAcknowledgingWhatIsNotReplayed(Hold hold) {
    Commit commit = acknowledgedBy(hold);
    world.pass(LONG);
    assertThat(world.shows("b", commit)).isFalse();
    assertThat(standby("b").replayed()).isLessThan(standby("b").end().lsn());
  }

  @ParameterizedTest
  @EnumSource
  void receiverSurvivesAReload(Hold hold) {
    acknowledgedBy(hold);
    world.clearUpstreamByReloadAlone("b");
    acknowledged(world.commit("a", SMALL));
    assertThat(standby("b").upstream()).isEmpty();
    assertThat(standby("b").isDetached()).isFalse();
    detach("b");
    neverAcknowledged(world.commit("a", SMALL));
  }

  @ParameterizedTest
  @EnumSource
  void candidateSettlesAtWhatItHoldsWithoutItsReplay(Hold hold) {
    Commit commit = acknowledgedBy(hold);
    Lsn acknowledged = claimed();
    ObservedServer.Standby makeCandidate = detach("b");
    assertThat(makeCandidate.end().lsn()).isGreaterThanOrEqualTo(acknowledged);
    assertThat(makeCandidate.end().lsn()).isLessThanOrEqualTo(primary("a").flushed());
    assertThat(makeCandidate.replayed()).isLessThan(makeCandidate.end().lsn());
    neverAcknowledged(world.commit("a", SMALL));
    assertThat(standby("b").end()).isEqualTo(makeCandidate.end());
    assertThat(standby("b").settled()).isTrue();
    assertThat(world.shows("b", commit)).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void promotionReplaysAllThatWasAcknowledged(Hold hold) {
    Commit commit = acknowledgedBy(hold);
    Commit another = acknowledged(world.commit("a", SMALL));
    world.crash("a");
    ObservedServer.Standby makeCandidate = detach("b");
    perform("b", new Promote(SECOND, number(), aloneWithC()));
    assertThat(primary("b").lineage().contains(makeCandidate.end())).isTrue();
    assertThat(world.shows("b", commit)).isTrue();
    assertThat(world.shows("b", another)).isTrue();
  }

  /** This is why an agent that promotes a standby ends such readers, as the test above shows. */
  @Test
  void promotionByHandWaitsForAReaderThatIsInItsWay() {
    Commit commit = acknowledgedBy(Hold.IN_CONFLICT);
    detach("b");
    world.promoteByHand("b");
    world.pass(LONG);
    assertThat(facts("b").server()).isInstanceOf(ObservedServer.Standby.class);
    world.releaseReplay("b");
    world.await("b is a primary", () -> facts("b").server() instanceof ObservedServer.Primary);
    assertThat(world.shows("b", commit)).isTrue();
  }

  /** Otherwise commits of the new primary could wait for it without end. */
  @ParameterizedTest
  @EnumSource(names = {"PAUSED", "IN_CONFLICT"})
  void candidateWhoseReplayWasBlockedGoesOnWhenItIsAttachedAgain(Hold hold) {
    Commit commit = acknowledgedBy(hold);
    detach("b");
    b = new SyncStandbyGrant(new NodeId("b"), number());
    perform("b", new Attach(upstream(), b.number(), Lineage.FIRST));
    world.await("b receives", () -> standby("b").receiving());
    world.await("b shows the row", () -> world.shows("b", commit));
  }

  @Test
  void delayedCandidateThatIsAttachedAgainReceivesNothingBeforeItsReplayEnds() {
    Commit commit = acknowledgedBy(Hold.DELAYED);
    ObservedServer.Standby makeCandidate = detach("b");
    b = new SyncStandbyGrant(new NodeId("b"), number());
    perform("b", new Attach(upstream(), b.number(), Lineage.FIRST));
    world.pass(LONG);
    assertThat(standby("b").receiving()).isFalse();
    // The next failover loses nothing either: the standby's end is known as well as before.
    assertThat(detach("b").end()).isEqualTo(makeCandidate.end());
    perform("b", new Attach(upstream(), b.number(), Lineage.FIRST));
    world.releaseReplay("b");
    world.await("b shows the row", () -> world.shows("b", commit));
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    acknowledged(world.commit("a", SMALL));
  }

  @ParameterizedTest
  @EnumSource
  void candidateThatWasRestartedSettlesWhenItsReplayEnds(Hold hold) {
    Commit commit = acknowledgedBy(hold);
    Lsn acknowledged = claimed();
    world.crash("a");
    world.crash("b");
    perform("b", new StartDetached());
    world.pass(LONG);
    if (hold == Hold.DELAYED) {
      assertThat(standby("b").settled()).isFalse();
      assertThat(facts("b").describeTrouble()).as("why it is not settled").isPresent();
      world.releaseReplay("b");
    }
    world.await(
        "b is settled",
        () -> facts("b").server() instanceof ObservedServer.Standby s && s.settled());
    assertThat(facts("b").describeTrouble()).isEmpty();
    assertThat(standby("b").end().lsn()).isGreaterThanOrEqualTo(acknowledged);
    perform("b", new Promote(SECOND, number(), aloneWithC()));
    assertThat(world.shows("b", commit)).isTrue();
  }

  @Test
  void candidateFetchesWalFromADelayedOneAndIsPromotedWithIt() {
    Commit commit = acknowledgedBy(Hold.DELAYED);
    world.crash("a");
    ObservedServer.Standby source = detach("b");

    perform(
        "c",
        new Attach(
            ObservedServer.Upstream.forCatchUp(world.address("b")), number(), Lineage.FIRST));
    assertThat(standby("c").isCatchingUp()).isTrue();
    world.await("c holds all WAL", () -> standby("c").end().equals(source.end()));
    promote("c", SECOND, DurabilityRule.NONE_REQUIRED);

    assertThat(world.shows("c", commit)).isTrue();
    assertThat(world.shows("b", commit)).isFalse();
  }

  @Test
  void applyDelayIsSuspendedOnlyWhileTheGoalSaysSo() {
    Commit first = acknowledgedBy(Hold.DELAYED);

    server("b").setGoal(new Goal.CatchUp(Optional.empty()));
    world.await("b shows the row", () -> standby("b").delayed() && world.shows("b", first));

    server("b").setGoal(new Goal.Detached());
    assertThat(standby("b").delayed()).isTrue();
    world.pass(LONG);
    Commit second = acknowledged(world.commit("a", SMALL));
    world.pass(LONG);
    assertThat(world.shows("b", second)).isFalse();
  }

  @Test
  void standbyThatAnArchiveFeedsIsDetachedOnlyByOrder() {
    Commit first = acknowledged(world.commit("a", SMALL));
    world.archive("a");
    world.restoreFromArchive("b");
    world.await("b shows the row", () -> world.shows("b", first));
    assertThat(standby("b").isDetached()).isFalse();
    assertThat(standby("b").settled()).isFalse();
    ObservedServer.Standby makeCandidate = detach("b");
    Commit second = acknowledged(world.commit("a", SMALL));
    world.archive("a");
    world.pass(LONG);
    assertThat(standby("b").end()).isEqualTo(makeCandidate.end());
    perform("b", new Promote(SECOND, number(), aloneWithC()));
    assertThat(world.shows("b", first)).isTrue();
    assertThat(world.shows("b", second)).isFalse();
  }

  @Test
  void restoreThatIsUnderWayIsPartOfTheEnd() {
    attach("b", "a");
    detach("b");
    Commit commit = acknowledged(world.commit("a", SMALL));
    Lsn written = primary("a").flushed();
    world.archive("a");
    world.stallArchive(true);
    world.restoreFromArchive("b");
    perform("b", new Detach());
    world.pass(LONG);
    assertThat(standby("b").settled()).isFalse();
    world.stallArchive(false);
    world.await(
        "b is settled",
        () -> facts("b").server() instanceof ObservedServer.Standby s && s.settled());
    assertThat(standby("b").isDetached()).isTrue();
    assertThat(standby("b").end().lsn()).isGreaterThanOrEqualTo(written);
    assertThat(world.shows("b", commit)).isTrue();
  }

  /** WAL from the archive is on disk, but in no position that the WAL receiver reports. */
  @Test
  void newestWalFromTheArchiveIsPartOfTheEnd() {
    attach("b", "a");
    acknowledged(world.commit("a", SMALL));
    assertThat(standby("b").receiving()).isTrue();
    detach("b");
    Commit commit = acknowledged(world.commit("a", SMALL));
    Lsn written = primary("a").flushed();
    world.archive("a");
    world.holdReplay(Hold.DELAYED, "b", "a");
    world.restoreFromArchive("b");
    perform("b", new Detach());
    world.pass(LONG);
    assertThat(standby("b").isDetached()).isTrue();
    assertThat(standby("b").settled()).as("that it ends at %s", standby("b").end()).isFalse();
    world.releaseReplay("b");
    world.await(
        "b is settled",
        () -> facts("b").server() instanceof ObservedServer.Standby s && s.settled());
    assertThat(standby("b").end().lsn()).isGreaterThanOrEqualTo(written);
    perform("b", new Promote(SECOND, number(), aloneWithC()));
    assertThat(world.shows("b", commit)).isTrue();
  }

  /** The first commit that only {@code b} acknowledges while its replay is blocked. */
  private Commit acknowledgedBy(Hold hold) {
    b = attach("b", "a");
    world.holdReplay(hold, "b", "a");
    load("a", DurabilityRule.anyOf(1, List.of(b)));
    return acknowledged(world.commit("a", SMALL));
  }

  /** The position up to which {@code b} has told the primary that it holds WAL. */
  private Lsn claimed() {
    return primary("a").findWalsender(b.applicationName()).orElseThrow().flushed();
  }

  private ObservedServer.Upstream upstream() {
    return new ObservedServer.Upstream(world.address("a"), b.applicationName());
  }

  private DurabilityRule aloneWithC() {
    return DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(new NodeId("c"), number())));
  }
}
