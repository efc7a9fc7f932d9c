package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.CHOOSE_HIGHEST_POSITION;
import static dev.primacy.core.safeguard.Safeguard.COMPLETENESS_BEFORE_CHOICE;
import static dev.primacy.core.safeguard.Safeguard.FENCE_BEFORE_CHOICE;
import static dev.primacy.core.safeguard.Safeguard.PROVE_EVERY_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.REINSTATEMENT_NEEDS_MARKER;
import static dev.primacy.core.safeguard.Safeguard.STANDBY_DATA_INTACT;
import static dev.primacy.core.safeguard.Safeguard.UNUSED_GRANT_COUNTS;

import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.PrimaryEpoch.Origin;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.FencingEvidence.Count;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The proof that a node may become primary. {@link #prove} is the only source of the evidence in a
 * choice. It asks two questions about each {@link OldPrimary}, which is the last confirmed primary
 * or a node that was chosen since:
 *
 * <ul>
 *   <li>{@linkplain #findFence Fence}: is it unable to acknowledge a commit that the chosen node
 *       lacks?
 *   <li>{@linkplain #findCompleteness Completeness}: does a candidate hold every commit that it has
 *       acknowledged?
 * </ul>
 *
 * <p>The fence keeps the set of acknowledged commits from growing, and completeness finds that set
 * among the candidates. No candidate is ahead of the chosen node, so it has them all. These are the
 * invariants I4 and I5 of {@code docs/design/protocol.md}.
 *
 * <p>Usually one quorum answers both questions. A commit needs W of a rule's N standbys, so any
 * {@code N - W + 1} of them take part in every commit. Once these have detached, no further commit
 * is acknowledged, and each earlier one is on at least one of them.
 *
 * <p>Neither answer replaces the other. Take primary a with the rule 1 of (b, c), where c cannot be
 * reached. If a is known to be down, it is fenced, but its last commit may be on c alone. If b has
 * all that a has written so far, it is complete, but a running a can commit more with c.
 *
 * <p>The proof relies on these rules, which other code keeps:
 *
 * <ol>
 *   <li>A commit counts as acknowledged once W standbys have flushed it.
 *   <li>An agent stores its promise of an epoch durably, and then obeys no earlier one. A primary
 *       that has stopped returns as a standby, with or without a promise.
 *   <li>A durability rule is logged before the primary loads it. It replaces the earlier ones only
 *       once its standbys hold all earlier WAL.
 *   <li>A rule names each standby with a numbered <i>grant</i>. An agent voids its grants before it
 *       replaces its data.
 *   <li>A higher {@linkplain FailoverCandidate#common position on the logged history} includes the
 *       acknowledged commits of a lower one. On one timeline, that holds because WAL has no gaps. A
 *       higher timeline began with an earlier proof, which also fenced the lower ones. A standby
 *       that lacks that beginning is no candidate, and a primary on a lower timeline is not
 *       {@linkplain PrimaryChoiceResult#listReinstatableEpochs reinstated}.
 *   <li>A fence command and an operator tell the truth, and an agent or a watchdog stops a server
 *       whose lease has expired. A fence by quorum or by the agent needs none of this.
 * </ol>
 *
 * <p>In the product, every safeguard is on. The simulator switches one off to show that it is
 * needed.
 */
record PromotionProof(List<FencingEvidence> fences, List<Completeness> completeness) {

  /**
   * Returns the evidence for the choice of a node; empty if any part of it is missing.
   *
   * <p>The last epoch alone is not enough. Suppose only b has flushed a commit of a in epoch 1.
   * Epoch 2 chooses b with the rule 1 of (c), and b fails before c has caught up. Then c is a full
   * quorum for epoch 2, but lacks the commit of epoch 1.
   */
  static Optional<PromotionProof> prove(
      ClusterView view, ChoosingPrimary begun, FailoverCandidate chosen) {
    List<FailoverCandidate> candidates = listDetachedUpTo(view, begun, chosen);
    if (!candidates.contains(chosen)) {
      return Optional.empty();
    }
    ProofFacts facts = ProofFacts.observe(view, candidates, begun.forced());
    List<FencingEvidence> fences = new ArrayList<>();
    List<Completeness> completeness = new ArrayList<>();
    for (OldPrimary old : facts.oldPrimaries()) {
      Optional<FencingEvidence> fence = findFence(facts, old);
      Optional<List<Completeness>> complete =
          findCompleteness(facts, old, BoundedLoss.after(view, old, fence));
      if ((fence.isEmpty() && facts.safeguards().isOn(FENCE_BEFORE_CHOICE)) || complete.isEmpty()) {
        return Optional.empty();
      }
      fence.ifPresent(fences::add);
      completeness.addAll(complete.get());
    }
    return Optional.of(new PromotionProof(fences, completeness));
  }

  /**
   * Lists the nodes that count as evidence: those that have promised this epoch and receive no more
   * WAL, unless they are ahead of the chosen node. An old primary that still runs counts only for
   * its own reinstatement.
   */
  private static List<FailoverCandidate> listDetachedUpTo(
      ClusterView view, ChoosingPrimary begun, FailoverCandidate chosen) {
    Stream<FailoverCandidate> detached =
        FailoverCandidate.of(view, begun).stream()
            .filter(c -> !UnfollowedPrimary.isPassedOver(view, begun, c.node()));
    return chosen.runningPrimary()
        ? Stream.concat(
                detached.filter(chosen::holdsAllOf),
                PrimaryChoiceResult.findPromisedPrimary(view, begun).stream())
            .toList()
        : detached
            .filter(c ->
                !chosen.common().isBefore(c.common())
                    || view.safeguards().isOff(CHOOSE_HIGHEST_POSITION))
            .toList();
  }

  /** Returns why an old primary can acknowledge no commit that the chosen node lacks. */
  static Optional<FencingEvidence> findFence(ProofFacts facts, OldPrimary old) {
    Epoch epoch = old.logged().epoch();
    NodeId node = old.node();
    if (facts.candidates().stream().anyMatch(c -> c.runningPrimary() && c.node().equals(node))) {
      return Optional.of(new FencingEvidence.SelfChosen(epoch, node));
    }
    // A fence lasts: detached standbys keep their promise, and a stopped server returns as a
    // standby.
    if (old.logged().fenced()) {
      return Optional.of(new FencingEvidence.Earlier(epoch, node));
    }

    List<Count> counts =
        old.rules().stream()
            .filter(logged -> !logged.rule().isAsync())
            .map(logged -> countDetached(facts, logged))
            .toList();
    boolean hasQuorum = counts.stream().allMatch(Count::isSufficient);
    // With W = 0, detaching standbys takes nothing from the primary.
    boolean commitsAlone = old.rules().stream().anyMatch(logged -> logged.rule().isAsync());
    if (hasQuorum && !commitsAlone) {
      return Optional.of(new FencingEvidence.QuorumDetached(epoch, node, counts));
    }
    // A server that has ended its sessions and reported its last position may already replay as a
    // standby. It counts as stopped if a candidate holds that position.
    if (old.isStopped() || old.finalPosition().flatMap(facts::findHolderOf).isPresent()) {
      return Optional.of(new FencingEvidence.AgentConfirmed(epoch, node));
    }
    if (old.isHostOff()) {
      return Optional.of(new FencingEvidence.HostOff(epoch, node));
    }
    // The lease ends only the rules with W = 0. The other rules still need their quorum.
    if (hasQuorum && old.hasLeaseExpired()) {
      return Optional.of(new FencingEvidence.LeaseExpired(epoch, node, counts, old.hasWatchdog()));
    }
    return facts.operator().findFence(old.logged());
  }

  private static Count countDetached(ProofFacts facts, LoggedDurabilityRule logged) {
    List<NodeId> counted =
        facts.candidates().stream()
            .filter(c -> !c.runningPrimary())
            .map(FailoverCandidate::node)
            .filter(logged.rule()::includes)
            .toList();
    return new Count(logged.number(), counted, logged.rule().candidatesNeeded());
  }

  /**
   * Returns why the candidates hold every commit that an old primary has acknowledged: one piece of
   * evidence for its whole epoch, or one for each of its rules. Only {@code loss} and the operator
   * can accept less.
   */
  static Optional<List<Completeness>> findCompleteness(
      ProofFacts facts, OldPrimary old, BoundedLoss loss) {
    if (facts.safeguards().isOff(PROVE_EVERY_EPOCH)
        && !old.equals(facts.oldPrimaries().getLast())) {
      return Optional.of(List.of());
    }
    Optional<Completeness> whole =
        findLaterEpoch(facts, old)
            .or(() -> findOwnWal(facts, old))
            .or(() -> old.finalPosition().flatMap(end -> findHolder(facts, old, end)));
    if (whole.isPresent()) {
      return Optional.of(List.of(whole.get()));
    }
    List<Completeness> byRule = new ArrayList<>();
    for (LoggedDurabilityRule rule : old.rules()) {
      Optional<Completeness> found = findForRule(facts, old, rule, loss);
      if (found.isEmpty()) {
        return facts.operator().findAcceptedLoss(old.logged(), facts.candidates()).map(List::of);
      }
      byRule.add(found.get());
    }
    return Optional.of(byRule);
  }

  /**
   * The node that was chosen for a later epoch held every commit of this one. So does each
   * candidate that has reached the timeline or the first position of that later epoch, or its
   * marker, which is the first row that its primary writes.
   */
  private static Optional<Completeness> findLaterEpoch(ProofFacts facts, OldPrimary old) {
    Epoch epoch = old.logged().epoch();
    for (PrimaryEpoch later : facts.listEpochsAfter(epoch)) {
      // A reinstated primary keeps its timeline, so only its marker shows the later epoch.
      boolean isPromotion = later.origin() == Origin.PROMOTED;
      for (FailoverCandidate c : facts.candidates()) {
        if ((isPromotion || facts.safeguards().isOff(REINSTATEMENT_NEEDS_MARKER))
            && c.lineage().hasReachedTimeline(c.end(), later.timeline())) {
          return Optional.of(new Completeness.LaterTimeline(epoch, later.epoch(), c.node()));
        }
        if (c.marker().equals(later.epoch())) {
          return Optional.of(new Completeness.LaterMarker(epoch, later.epoch(), c.node()));
        }
        if (isPromotion && c.holds(later.start())) {
          return Optional.of(new Completeness.LaterPosition(epoch, later.epoch(), c.node()));
        }
      }
    }
    return Optional.empty();
  }

  /** A primary flushes each commit before it acknowledges it, so its own WAL is complete. */
  private static Optional<Completeness> findOwnWal(ProofFacts facts, OldPrimary old) {
    return facts
        .findCandidate(old.node())
        .filter(c -> OldPrimary.hasItsData(c.memory(), old.logged(), facts.safeguards()))
        .map(c -> new Completeness.OwnPrimary(old.logged().epoch(), c.node()));
  }

  private static Optional<Completeness> findHolder(ProofFacts facts, OldPrimary old, Position end) {
    return facts
        .findHolderOf(end)
        .map(c -> new Completeness.FinalPosition(old.logged().epoch(), c.node(), end));
  }

  static Optional<Completeness> findForRule(
      ProofFacts facts, OldPrimary old, LoggedDurabilityRule logged, BoundedLoss loss) {
    if (old.logged().origin() == Origin.SOURCE) {
      // The primary ran at the other site, so its rule names no standby here, and any candidate
      // would be a quorum. Instead, a candidate must hold the recorded position. The log records
      // such an epoch as fenced, because the site's promotion answers for that primary.
      return findHolder(facts, old, old.logged().start());
    }
    if (logged.rule().isAsync()) {
      return loss.findWithinLimits(old.logged(), logged, facts.candidates());
    }
    Count count = countIntact(facts, logged);
    return count.isSufficient() || facts.safeguards().isOff(COMPLETENESS_BEFORE_CHOICE)
        ? Optional.of(new Completeness.QuorumIntact(old.logged().epoch(), count))
        : Optional.empty();
  }

  /** A detached standby that has lost what it acknowledged counts for the fence, but not here. */
  static Count countIntact(ProofFacts facts, LoggedDurabilityRule logged) {
    List<NodeId> counted =
        logged.rule().syncStandbys().stream()
            .filter(grant ->
                facts
                    .findCandidate(grant.node())
                    .filter(c -> isIntact(facts, c, grant))
                    .isPresent())
            .map(SyncStandbyGrant::node)
            .toList();
    return new Count(logged.number(), counted, logged.rule().candidatesNeeded());
  }

  /**
   * Whether a standby still holds all that it acknowledged under a grant: its data were not
   * replaced since, and it has every position that it is known to have had. A grant that it never
   * used counts too, or a primary that fails before its standbys attach could not be replaced.
   */
  private static boolean isIntact(ProofFacts facts, FailoverCandidate c, SyncStandbyGrant grant) {
    Safeguards safeguards = facts.safeguards();
    return (c.memory().isEvidenceFor(grant.number()) || safeguards.isOff(STANDBY_DATA_INTACT))
        && (safeguards.isOn(UNUSED_GRANT_COUNTS) || grant.number() <= c.memory().token())
        && facts.listKnownPositions(grant).stream().allMatch(c::holds);
  }
}
