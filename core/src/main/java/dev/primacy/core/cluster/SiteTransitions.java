package dev.primacy.core.cluster;

import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.ACTIVE;

import dev.primacy.core.cluster.ReplicatedCommand.ChooseStandbyLeader;
import dev.primacy.core.cluster.ReplicatedCommand.FollowSource;
import dev.primacy.core.cluster.ReplicatedCommand.HandOver;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.PromoteSite;
import dev.primacy.core.cluster.ReplicatedCommand.StepDown;
import dev.primacy.core.cluster.ReplicatedCommand.TakeWritesBack;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Handover;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What the commands for a second site change in a cluster's record. A cluster with one site never
 * needs this class.
 */
final class SiteTransitions {

  private SiteTransitions() {}

  /**
   * Makes the cluster a standby cluster, and forgets all its primaries. The wall clock is used only
   * to make an ID that no other site has.
   */
  static void follow(Draft draft, Optional<Handover> handover, List<Lsn> acceptedForks) {
    draft.epoch = draft.epoch.next();
    draft.operation =
        new Following(
            (draft.atMillis << 20) + draft.index,
            Optional.empty(),
            handover,
            acceptedForks,
            Optional.empty());
    draft.primaryEpochs.clear();
    draft.orderedTimelines.clear();
    draft.rebuilds = draft.rebuilds.withoutConsent(draft.rebuilds.discardAllowed());
    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    draft.history.replaceAll(OperationRecord::supersede);
    draft.resumeFailovers();
  }

  static void acceptForks(Draft draft, Following f, FollowSource c) {
    draft.operation = new Following(f.id(), f.leader(), f.handover(), c.acceptedForks(), f.drill());
  }

  static void handOver(Draft draft, Switchover request, HandOver c) {
    draft.replaceLastRecord(draft.history.getLast().confirm(draft.atMillis, List.of()));
    Handover handover =
        new Handover(
            request.successor().orElseThrow(),
            draft.epoch.next(),
            draft.primaryEpochs.getLast().lineage(),
            c.end(),
            draft.lastTimeline);
    follow(draft, Optional.of(handover), List.of());
  }

  static void chooseStandbyLeader(Draft draft, Following following, ChooseStandbyLeader c) {
    draft.operation = following.withLeader(Optional.of(c.node()));
    draft.systemId = OptionalLong.of(draft.systemId.orElse(c.systemId()));
  }

  static void completeRebuild(Draft draft, NodeId node) {
    draft.nodes = draft.nodes.update(node, n -> n.withGrant(Optional.empty()));
  }

  static void beginDrill(Draft draft, Following f, SiteDrill drill) {
    draft.operation = f.withDrill(Optional.of(drill));
    NodeTransitions.discardData(
        draft,
        new OrderRebuild(drill.node(), RebuildReason.DRILL, RebuildJustification.DRILL),
        true);
  }

  static void endDrill(Draft draft, Following f) {
    draft.operation = f.withDrill(Optional.empty());
  }

  static void promoteSite(Draft draft, PromoteSite c) {
    draft.primaryEpochs.add(buildSourceEpoch(draft, c));
    beginSitePromotion(draft, c.takenTimeline(), c.besidePrimary());
    OperationProblem.Kind kind =
        c.handedOver()
            ? OperationProblem.Kind.SITE_SWITCHOVER
            : OperationProblem.Kind.SITE_PROMOTED;
    beginSiteEpoch(draft, c.epoch(), Optional.of(c.preferred()), kind);
  }

  private static void beginSitePromotion(Draft draft, int takenTimeline, boolean besidePrimary) {
    draft.lastTimeline =
        Math.max(
            Math.max(draft.lastTimeline, takenTimeline), draft.sitePromotions.other().number());
    draft.sitePromotions =
        draft.sitePromotions.withOwnUnderWay(
            new Timeline(draft.lastTimeline + 1, 0).asSitePromotion(besidePrimary));
  }

  /** Keeps the primary epochs, so that a later primary still holds every commit of this site. */
  static void stepDown(Draft draft, StepDown c) {
    draft.sitePromotions = draft.sitePromotions.withOther(c.successor(), c.wasServing());
    beginSiteEpoch(draft, c.epoch(), Optional.empty(), OperationProblem.Kind.SITE_REPLACED);
  }

  /** Prefers the last primary, which alone has the unlogged tables and all logical slots. */
  static void takeWritesBack(Draft draft, TakeWritesBack c) {
    beginSitePromotion(draft, c.takenTimeline(), false);
    draft.resumeFailovers();
    beginSiteEpoch(
        draft,
        c.epoch(),
        Optional.of(draft.primaryEpochs.getLast().primary()),
        OperationProblem.Kind.SITE_PROMOTED);
  }

  private static void beginSiteEpoch(
      Draft draft, Epoch next, Optional<NodeId> preferred, OperationProblem.Kind kind) {
    draft.epoch = next;
    EpochCause cause =
        new EpochCause(
            draft.primaryEpochs.getLast().primary(), Verdict.REPLACED_ON_REQUEST, List.of());
    draft.operation = new ChoosingPrimary(cause, draft.index, preferred, Optional.empty());
    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    draft.addToHistory(
        OperationRecord.forFailover(
                draft.index, draft.epoch, cause, Optional.empty(), draft.atMillis)
            .withProblem(Optional.of(OperationProblem.of(kind))));
  }

  /**
   * Builds a primary epoch that stands for the source's primary. It has the grant 0, for which no
   * node is evidence. Its rule only tells the first primary of this site how many standbys to
   * require.
   */
  private static PrimaryEpoch buildSourceEpoch(Draft draft, PromoteSite c) {
    int required = draft.before.policy().synchronousStandbys();
    if (draft.before.asyncFallbackDelay().isPresent()) {
      required = Math.clamp(draft.nodes.countJoinedStandbys(), 0, required);
    }
    Timeline timeline = c.lineage().current();
    return new PrimaryEpoch(
        draft.epoch,
        c.preferred(),
        PrimaryEpoch.Origin.SOURCE,
        draft.index,
        timeline,
        0,
        new Position(timeline, c.end()),
        c.lineage(),
        List.of(
            new LoggedDurabilityRule(
                draft.index, DurabilityRule.anyOf(required, List.of()), ACTIVE, Optional.empty())),
        true);
  }
}
