package dev.primacy.core.cluster;

import static dev.primacy.core.durability.LoggedDurabilityRule.Stage.ACTIVE;
import static dev.primacy.core.safeguard.Safeguard.FORCE_LASTS_ONE_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.PROVEN_PROMOTION_LOSES_NOTHING;

import dev.primacy.core.cluster.ReplicatedCommand.BeginEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.BeginForcedFailover;
import dev.primacy.core.cluster.ReplicatedCommand.BeginSwitchoverEpoch;
import dev.primacy.core.cluster.ReplicatedCommand.Confirm;
import dev.primacy.core.cluster.ReplicatedCommand.MeasureLoss;
import dev.primacy.core.cluster.ReplicatedCommand.StopPrimary;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.Timeline.PossibleLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What the commands of a bootstrap, a switchover and a failover change in a cluster's record. */
final class OperationTransitions {

  private OperationTransitions() {}

  /**
   * Makes {@code node} the first primary. This also replaces an earlier choice that was never
   * bootstrapped.
   */
  static void bootstrap(Draft draft, NodeId node) {
    draft.primaryEpochs.clear();
    draft.epoch = draft.epoch.next();
    draft.operation = new Bootstrapping();
    LoggedDurabilityRule rule =
        new LoggedDurabilityRule(
            draft.index,
            DurabilityRule.NONE_REQUIRED,
            ACTIVE,
            Optional.of(new LoggedDurabilityRule.Floor.FirstWal(Timeline.FIRST)),
            draft.before.policy().lease());
    draft.primaryEpochs.add(
        new PrimaryEpoch(
            draft.epoch,
            node,
            PrimaryEpoch.Origin.BOOTSTRAPPED,
            draft.index,
            Timeline.FIRST,
            ++draft.lastGrant,
            new Position(Timeline.FIRST, Lsn.ZERO),
            Lineage.FIRST,
            List.of(rule),
            false));
  }

  static void completeBootstrap(Draft draft, long id) {
    draft.systemId = OptionalLong.of(id);
    draft.nodes = draft.nodes.update(draft.primaryEpochs.getLast().primary(), Node::asJoined);
    draft.operation = new Steady();
  }

  static void prepareSwitchover(Draft draft, Switchover request) {
    draft.failovers += request.isForFault() ? 1 : 0;
    draft.operation = new PreparingSwitchover(request, draft.index);
    draft.addToHistory(
        OperationRecord.forSwitchover(draft.index, draft.epoch.next(), request, draft.atMillis));
  }

  static void cancelSwitchover(Draft draft, OperationProblem problem) {
    draft.operation = new Steady();
    draft.replaceLastRecord(draft.history.getLast().abort(draft.atMillis, problem));
  }

  static void stopPrimary(Draft draft, PreparingSwitchover prepared, StopPrimary c) {
    draft.epoch = c.epoch();
    draft.operation = new StoppingPrimary(prepared.request(), draft.index);
    draft.replaceLastRecord(draft.history.getLast().withEpoch(draft.epoch));
  }

  /** Begins the phase in which the standbys, too, stop acknowledging commits of the old primary. */
  static void beginSwitchoverEpoch(Draft draft, BeginSwitchoverEpoch c) {
    draft.operation =
        new ChoosingPrimary(
            draft.history.getLast().cause(),
            draft.index,
            Optional.of(c.preferred()),
            Optional.empty());
    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    draft.replaceLastRecord(draft.history.getLast().withProblem(c.problem()));
  }

  static void beginEpoch(Draft draft, BeginEpoch c) {
    // A forced failover covers one epoch only: the operator must accept a loss again for the
    // next.
    Optional<ForcedFailover> stillForced =
        draft.safeguards.isOn(FORCE_LASTS_ONE_EPOCH) || draft.history.isEmpty()
            ? Optional.empty()
            : draft.history.getLast().forced();
    // If the last epoch was not confirmed, this epoch is another attempt at the same failover. It
    // then counts as a further failover only if a crash caused it.
    if (draft.operation instanceof Promoting
        ? c.cause().isCrash()
        : !(draft.operation instanceof ChoosingPrimary)) {
      draft.failovers++;
      draft.crashes += c.cause().isCrash() ? 1 : 0;
    }
    draft.epoch = c.epoch();
    draft.operation = new ChoosingPrimary(c.cause(), draft.index, Optional.empty(), stillForced);
    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    // Another attempt to promote this site may lack the source's last commits too.
    Optional<OperationProblem> stillPromoted =
        draft.before.lastConfirmedEpoch().isEmpty()
                && !draft.history.isEmpty()
                && draft.history.getLast().hasProblem(OperationProblem.Kind.SITE_PROMOTED)
            ? draft.history.getLast().problem()
            : Optional.empty();
    draft.addToHistory(
        OperationRecord.forFailover(
                draft.index, draft.epoch, c.cause(), stillForced, draft.atMillis)
            .withProblem(stillPromoted));
  }

  static void beginForcedFailover(Draft draft, BeginForcedFailover c) {
    Optional<ForcedFailover> request = Optional.of(c.request());
    draft.epoch = c.request().epoch();
    draft.operation =
        new ChoosingPrimary(c.cause(), draft.index, Optional.of(c.request().to()), request);
    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    draft.addToHistory(
        OperationRecord.forFailover(draft.index, draft.epoch, c.cause(), request, draft.atMillis));
  }

  static void choosePrimary(Draft draft, PrimaryChoice choice) {
    for (FencingEvidence fence : choice.fences()) {
      if (!(fence instanceof FencingEvidence.SelfChosen)) {
        draft.primaryEpochs.replaceAll(r -> r.epoch().equals(fence.epoch()) ? r.asFenced() : r);
      }
    }
    List<Loss> losses =
        draft.primaryEpochs.stream().flatMap(r -> Loss.of(r, choice).stream()).toList();
    boolean promoted = choice.origin() == PrimaryEpoch.Origin.PROMOTED;
    Timeline timeline =
        promoted
            ? Timeline.ofPromotion(
                choice.timeline(), draft.index, determinePossibleLoss(draft, choice))
            : choice.position().timeline();
    if (promoted && draft.sitePromotions.underWay()) {
      timeline = timeline.asSitePromotion(draft.sitePromotions.own().isBesidePrimary());
      draft.sitePromotions = draft.sitePromotions.withOwnUnderWay(timeline);
    }
    draft.lastTimeline = Math.max(draft.lastTimeline, timeline.number());
    if (promoted) {
      rememberTimeline(draft, new OrderedTimeline(timeline, choice.position()));
    }
    long own = ++draft.lastGrant;
    List<SyncStandbyGrant> syncStandbys = new ArrayList<>();
    choice
        .followers()
        .forEach(node -> syncStandbys.add(DurabilityTransitions.issueGrant(draft, node)));
    DurabilityRule rule =
        choice.required() == 0
            ? DurabilityRule.NONE_REQUIRED
            : DurabilityRule.anyOf(choice.required(), syncStandbys);
    Optional<LoggedDurabilityRule.Floor> floor =
        rule.isAsync()
            ? Optional.of(
                promoted
                    ? new LoggedDurabilityRule.Floor.FirstWal(timeline)
                    : new LoggedDurabilityRule.Floor.Marker(draft.epoch))
            : Optional.empty();
    draft.primaryEpochs.add(
        new PrimaryEpoch(
            draft.epoch,
            choice.candidate(),
            choice.origin(),
            draft.index,
            timeline,
            own,
            choice.position(),
            choice.lineage(),
            List.of(
                new LoggedDurabilityRule(
                    draft.index,
                    rule,
                    ACTIVE,
                    floor,
                    draft
                        .before
                        .policy()
                        .leaseFor(rule, DurabilityTransitions.findLastLeaseLength(draft)))),
            false));
    draft.operation = new Promoting(choice, draft.index);
    draft.nodes = draft.nodes.update(choice.candidate(), Node::asJoined);
    draft.rebuilds = draft.rebuilds.withoutConsent(List.of(choice.candidate()));
    // If the chosen node was paused, it was not out of service yet. Its pause ends here.
    draft.pauses = draft.pauses.without(choice.candidate());

    draft.replaceLastRecord(draft.history.getLast().withChoice(choice, losses));
  }

  private static void rememberTimeline(Draft draft, OrderedTimeline ordered) {
    // The number of a promotion that never began is used again, so its old entry is removed.
    draft.orderedTimelines.removeIf(earlier -> !earlier.timeline().isBelow(ordered.timeline()));
    draft.orderedTimelines.add(ordered);
    if (draft.orderedTimelines.size() > Draft.HISTORY) {
      draft.orderedTimelines.removeFirst();
    }
  }

  /**
   * Says whether the new timeline may lack commits. If an earlier promotion was never confirmed,
   * the new primary may also lack the commits which that promotion lost.
   */
  private static PossibleLoss determinePossibleLoss(Draft draft, PrimaryChoice choice) {
    if (choice.completeness().stream().anyMatch(Completeness.LossAccepted.class::isInstance)
        || hasUnconfirmedPromotion(draft, PossibleLoss.ACCEPTED)
        || (draft.sitePromotions.underWay()
            // This site takes the writes back from the other site.
            && draft.before.lastConfirmedEpoch().isPresent())
        || mayLackUnknownCommits(draft)) {
      return PossibleLoss.ACCEPTED;
    }
    return choice.completeness().stream().anyMatch(Completeness::mayLoseCommits)
            || hasUnconfirmedPromotion(draft, PossibleLoss.WITHIN_LIMIT)
            || draft.safeguards.isOff(PROVEN_PROMOTION_LOSES_NOTHING)
        ? PossibleLoss.WITHIN_LIMIT
        : PossibleLoss.NONE;
  }

  private static boolean hasUnconfirmedPromotion(Draft draft, PossibleLoss loss) {
    return draft.primaryEpochs.stream()
        .skip(1)
        .anyMatch(
            e -> e.origin() == PrimaryEpoch.Origin.PROMOTED && e.timeline().hasPossibleLoss(loss));
  }

  /**
   * Whether commits may exist that the managers know nothing of: at a source that has not handed
   * the writes over, or on nodes that a recovery left out.
   */
  private static boolean mayLackUnknownCommits(Draft draft) {
    PrimaryEpoch first = draft.primaryEpochs.getFirst();
    boolean isHandedOver =
        draft.history.stream()
            .anyMatch(r ->
                r.id() == first.decision() && r.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER));
    return (first.origin() == PrimaryEpoch.Origin.SOURCE && !isHandedOver)
        || wasRecoveredWithoutNodesSince(draft, first.decision());
  }

  /**
   * Whether the record was recovered without some nodes after this log index. If failed attempts
   * fill the whole history, any recovery before those attempts counts as such a recovery.
   */
  private static boolean wasRecoveredWithoutNodesSince(Draft draft, long index) {
    List<OperationRecord> since = draft.history.stream().filter(r -> r.id() > index).toList();
    return since.stream().anyMatch(r -> r.hasProblem(OperationProblem.Kind.MANAGERS_LOST))
        || (index < draft.generation.toGlobalIndex(0)
            && since.size() == Draft.HISTORY
            && since.getFirst().outcome() == OperationRecord.Outcome.SUPERSEDED);
  }

  /**
   * Forgets all earlier epochs. Their primaries are fenced, and their acknowledged commits precede
   * the epoch marker in the WAL. So evidence for this epoch is now evidence for them too.
   */
  static void confirmPrimary(Draft draft, Confirm c) {
    PrimaryEpoch primaryEpoch = draft.primaryEpochs.getLast().withLineage(c.lineage());
    draft.primaryEpochs.clear();
    draft.primaryEpochs.add(primaryEpoch);
    draft.operation = new Steady();
    draft.sitePromotions = draft.sitePromotions.withNoneUnderWay();
    draft.replaceLastRecord(draft.history.getLast().confirm(draft.atMillis, c.phaseTimes()));
  }

  /**
   * Confirms a primary that was adopted or promoted by hand. Its rule gets a number from before
   * this command, so that it proves nothing about earlier commits: see {@link
   * Pauses#leavesInDoubt}.
   */
  static void keepRunningPrimary(
      Draft draft, NodeId node, Lineage lineage, Lsn flushed, DurabilityRule rule) {
    draft.nodes = draft.nodes.update(node, Node::asJoined);
    draft.rebuilds = draft.rebuilds.withoutConsent(List.of(node));
    draft.sitePromotions = draft.sitePromotions.withNoneUnderWay();
    Timeline timeline = lineage.current();
    draft.lastTimeline = Math.max(draft.lastTimeline, timeline.number());
    draft.primaryEpochs.clear();
    draft.primaryEpochs.add(
        new PrimaryEpoch(
            draft.epoch,
            node,
            PrimaryEpoch.Origin.REINSTATED,
            draft.index,
            timeline,
            ++draft.lastGrant,
            new Position(timeline, flushed),
            lineage,
            List.of(
                new LoggedDurabilityRule(draft.before.revision(), rule, ACTIVE, Optional.empty())),
            false));
  }

  static void recordMeasuredLoss(Draft draft, MeasureLoss c) {
    draft.history.replaceAll(
        r -> r.id() == c.operation() ? r.withMeasuredLoss(c.primary(), c.bytes()) : r);
  }
}
