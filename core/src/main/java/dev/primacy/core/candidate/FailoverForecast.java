package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.DETACHED_NODE_KNOWN_TO_PRIMARY;
import static dev.primacy.core.safeguard.Safeguard.FENCE_BEFORE_CHOICE;

import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.view.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Predicts whether a failover would get its {@link PromotionProof}, and what it must still wait
 * for. It asks the proof's own questions about facts that it assumes, such as standbys that have
 * yet to detach. So it gives out no fencing evidence, and no choice can rest on it.
 */
public final class FailoverForecast {

  /** What the fence of an old primary depends on. */
  private enum Awaited {
    NOTHING,
    LEASE_EXPIRY,
    FENCE_COMMAND,
    /** No fence is in sight, unless more standbys detach, an agent reports or an operator acts. */
    UNKNOWN
  }

  /** A durability rule without evidence of completeness, and the standbys that count for it. */
  public record Gap(
      PrimaryEpoch primaryEpoch, LoggedDurabilityRule rule, List<NodeId> intactStandbys) {}

  private final ClusterView view;
  private final boolean isBegun;
  private final ProofFacts facts;

  /** Assumes that these nodes detach. */
  public FailoverForecast(ClusterView view, List<FailoverCandidate> candidates) {
    this(
        view,
        candidates,
        view.state().operation() instanceof ChoosingPrimary begun
            ? begun.forced()
            : Optional.empty());
  }

  private FailoverForecast(
      ClusterView view, List<FailoverCandidate> candidates, Optional<ForcedFailover> forced) {
    this.view = view;
    this.isBegun = view.state().primaryEpoch().isEmpty();
    ProofFacts observed = ProofFacts.observe(view, candidates, forced);
    this.facts = isBegun ? observed : assumeBegun(observed);
  }

  /** A new forced failover replaces the one under way, with all that its operator has stated. */
  public static FailoverForecast forNewRequest(
      ClusterView view, List<FailoverCandidate> candidates) {
    return new FailoverForecast(view, candidates, Optional.empty());
  }

  /**
   * Before BEGIN, the agent of a stopped server is expected to promise the next epoch. No position
   * is final and no lease has ended yet, and a standby's report may be older than its last
   * acknowledgement.
   */
  private ProofFacts assumeBegun(ProofFacts now) {
    List<OldPrimary> primaries =
        now.oldPrimaries().stream()
            .map(old ->
                new OldPrimary(
                    old.logged(),
                    old.rules(),
                    view.findFreshReport(old.node()).filter(OldPrimary::isServerDown).isPresent(),
                    Optional.empty(),
                    old.isHostOff(),
                    false,
                    old.hasWatchdog()))
            .toList();
    return new ProofFacts(
        primaries, now.candidates(), new TreeMap<>(), now.operator(), now.safeguards());
  }

  /** Whether each old primary is fenced once the candidates have detached. */
  public boolean isFenced() {
    return facts.oldPrimaries().stream().allMatch(old -> findAwaited(old) == Awaited.NOTHING)
        || view.safeguards().isOff(FENCE_BEFORE_CHOICE);
  }

  /** Whether a fence against each old primary is in sight. */
  public boolean canBeFenced() {
    return listAwaiting(Awaited.UNKNOWN).isEmpty() || view.safeguards().isOff(FENCE_BEFORE_CHOICE);
  }

  /**
   * Whether a forced failover needs neither a fence command nor the operator's word. Before the
   * failover has begun, the expiry of a lease is still expected.
   */
  public boolean isFencedWithoutHelp() {
    return isBegun ? isFenced() : canBeFencedWithoutCommand();
  }

  /** Once the failover has begun, this means that at most the expiry of a lease is missing. */
  boolean canBeFencedWithoutCommand() {
    return canBeFenced() && listAwaiting(Awaited.FENCE_COMMAND).isEmpty();
  }

  /**
   * Returns the primaries that only their fence command can fence. The list is empty if the
   * failover would lack other evidence even then.
   */
  List<NodeId> listPrimariesToSwitchOff() {
    return canBeFenced() && expectCompleteness(true).isPresent()
        ? listAwaiting(Awaited.FENCE_COMMAND)
        : List.of();
  }

  private List<NodeId> listAwaiting(Awaited awaited) {
    return facts.oldPrimaries().stream()
        .filter(old -> findAwaited(old) == awaited)
        .map(OldPrimary::node)
        .distinct()
        .toList();
  }

  private Awaited findAwaited(OldPrimary old) {
    if (PromotionProof.findFence(facts, old).isPresent()) {
      return Awaited.NOTHING;
    }
    if (canLeaseExpire(old) && PromotionProof.findFence(facts, assumeExpired(old)).isPresent()) {
      return Awaited.LEASE_EXPIRY;
    }
    return view.hostFences().hasCommand(old.node()) ? Awaited.FENCE_COMMAND : Awaited.UNKNOWN;
  }

  /**
   * A primary can extend its lease until one of the nodes that it asks has detached. If a server
   * has outlived its lease, more waiting is of no use.
   */
  private boolean canLeaseExpire(OldPrimary old) {
    return OldPrimary.stopsWhenLeaseExpires(view, old.logged())
        && !(isBegun && view.isLeaseOver(old.node()))
        && !view.judgement().reachedByOthers()
        && (facts.candidates().stream()
                .anyMatch(c -> view.state().isInFollowerCheckOf(old.node(), c.node()))
            || view.safeguards().isOff(DETACHED_NODE_KNOWN_TO_PRIMARY));
  }

  private static OldPrimary assumeExpired(OldPrimary old) {
    return new OldPrimary(
        old.logged(),
        old.rules(),
        old.isStopped(),
        old.finalPosition(),
        old.isHostOff(),
        true,
        old.hasWatchdog());
  }

  /** Whether the candidates hold all commits, or all that the policy or the operator requires. */
  public boolean isComplete() {
    return expectCompleteness().isPresent();
  }

  /** Returns the expected evidence of completeness; empty if any is missing. */
  public Optional<List<Completeness>> expectCompleteness() {
    return expectCompleteness(!isBegun);
  }

  private Optional<List<Completeness>> expectCompleteness(boolean runsFenceCommand) {
    BoundedLoss loss = expectLoss(runsFenceCommand);
    List<Completeness> all = new ArrayList<>();
    for (OldPrimary old : facts.oldPrimaries()) {
      Optional<List<Completeness>> found = PromotionProof.findCompleteness(facts, old, loss);
      if (found.isEmpty()) {
        return Optional.empty();
      }
      all.addAll(found.get());
    }
    return Optional.of(all);
  }

  private BoundedLoss expectLoss(boolean runsFenceCommand) {
    OldPrimary last = facts.oldPrimaries().getLast();
    return runsFenceCommand && findAwaited(last) == Awaited.FENCE_COMMAND
        ? BoundedLoss.afterFenceCommand(view)
        : BoundedLoss.after(view, last, PromotionProof.findFence(facts, last));
  }

  /** Returns the durability rules for which evidence of completeness is missing. */
  public List<Gap> findUnprovenRules() {
    BoundedLoss loss = expectLoss(!isBegun);
    List<Gap> gaps = new ArrayList<>();
    for (OldPrimary old : facts.oldPrimaries()) {
      if (PromotionProof.findCompleteness(facts, old, loss).isEmpty()) {
        for (LoggedDurabilityRule rule : old.rules()) {
          if (PromotionProof.findForRule(facts, old, rule, loss).isEmpty()) {
            gaps.add(
                new Gap(old.logged(), rule, PromotionProof.countIntact(facts, rule).counted()));
          }
        }
      }
    }
    return gaps;
  }
}
