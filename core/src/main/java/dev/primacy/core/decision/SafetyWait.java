package dev.primacy.core.decision;

import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.OtherSite;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The waits of a failover that protect data, in the order in which they are checked. None has a
 * time limit, because time proves nothing about acknowledged commits. {@link PrimaryChoiceResult}
 * looks for the evidence that ends most of them.
 *
 * <p>The comments of the constants appear in docs/reference/failover-waits.md.
 */
public enum SafetyWait {
  /** The other site has taken over. An operator must decide which site takes writes. */
  REPLACED_SITE(NoActionReason.SITE_REPLACED),

  /** No node that can be promoted has stopped receiving WAL and promised the new epoch yet. */
  CANDIDATES(NoActionReason.WAITING_FOR_CANDIDATES),

  /** The old primary may commit without standbys until its lease expires. */
  LEASE_EXPIRY(NoActionReason.WAITING_FOR_LEASE),

  /** The old primary is not fenced, and a fence command is switching its host off. */
  RUNNING_FENCE_COMMAND(NoActionReason.WAITING_FOR_FENCE_COMMAND),

  /** The old primary is not fenced, and its fence command has failed. It is tried again. */
  FAILED_FENCE_COMMAND(NoActionReason.FENCE_COMMAND_FAILED),

  /** The old primary is not fenced: too few standbys have detached, and it may still run. */
  FENCE(NoActionReason.OLD_PRIMARY_NOT_FENCED),

  /** A node that is missing may hold acknowledged commits which all candidates lack. */
  COMPLETENESS(NoActionReason.CANDIDATES_INCOMPLETE),

  /** A forced failover would lose more WAL than the operator has accepted. */
  ACCEPTED_LOSS(NoActionReason.LOSS_BEYOND_ACCEPTED),

  /** Only nodes that must not be promoted hold every acknowledged commit. */
  PROMOTABLE_NODE(NoActionReason.ONLY_EXCLUDED_NODES_ARE_COMPLETE),

  /** The best candidate fetches WAL from another. If it stalls, the next candidate is tried. */
  CATCH_UP(NoActionReason.CATCHING_UP),

  /** A fence command is switching off the host of the node that would be chosen. */
  CHOSEN_HOST_GOING_OFF(NoActionReason.WAITING_FOR_FENCE_COMMAND),

  /**
   * The old primary's lease has expired, but its agent may hang. So its fence command must succeed
   * or fail first.
   */
  FENCE_COMMAND_AFTER_LEASE(NoActionReason.WAITING_FOR_FENCE_COMMAND),

  /**
   * No agent has asked yet whether the other site was promoted, because all agents have just
   * started or stalled.
   */
  OTHER_SITE_ANSWER(NoActionReason.WAITING_FOR_OTHER_SITE);

  private final NoActionReason reason;

  SafetyWait(NoActionReason reason) {
    this.reason = reason;
  }

  public NoActionReason reason() {
    return reason;
  }

  /** Returns the first wait that applies. If none does, the result has a choice. */
  static Optional<SafetyWait> findFirst(ClusterView view, PrimaryChoiceResult result) {
    return Stream.of(values()).filter(wait -> wait.applies(view, result)).findFirst();
  }

  private boolean applies(ClusterView view, PrimaryChoiceResult result) {
    Optional<PrimaryChoice> choice = result.choice();
    boolean lacksFence = result.reason() == NoActionReason.OLD_PRIMARY_NOT_FENCED;
    return switch (this) {
      case REPLACED_SITE -> isSiteReplaced(view, choice);
      case RUNNING_FENCE_COMMAND -> lacksFence && HostFencing.isAnyCommandRunning(view);
      case FAILED_FENCE_COMMAND -> lacksFence && HostFencing.hasAnyCommandFailed(view);
      case CANDIDATES, LEASE_EXPIRY, FENCE, COMPLETENESS, ACCEPTED_LOSS, PROMOTABLE_NODE ->
          result.reason() == reason;
      // The waits above cover all other reasons for a missing choice.
      case CATCH_UP -> choice.isEmpty();
      case CHOSEN_HOST_GOING_OFF -> isHostGoingOff(view, choice.orElseThrow());
      case FENCE_COMMAND_AFTER_LEASE ->
          !HostFencing.listUnconfirmedStops(view, choice.orElseThrow()).isEmpty();
      case OTHER_SITE_ANSWER -> new OtherSite(view).isUnknown();
    };
  }

  /**
   * A primary that still runs is reinstated unless this site has stepped down. It would have kept
   * its role without the false suspicion, even if an agent sees a promoted server at the other
   * site.
   */
  private static boolean isSiteReplaced(ClusterView view, Optional<PrimaryChoice> choice) {
    boolean reinstates =
        choice.filter(c -> c.origin() == PrimaryEpoch.Origin.REINSTATED).isPresent();
    return reinstates ? view.state().isReplaced() : new OtherSite(view).hasTakenOver();
  }

  private static boolean isHostGoingOff(ClusterView view, PrimaryChoice choice) {
    return view.hostFences()
        .isGoingOff(choice.candidate(), view.now(), view.times().failoverDelay());
  }
}
