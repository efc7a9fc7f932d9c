package dev.primacy.core.decision;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.List;

/** Decides whether the promotion of the chosen node has failed, so that another must be chosen. */
final class PromotionFailure {

  private static final int MAX_DOUBLINGS = 3;

  private PromotionFailure() {}

  /**
   * Returns evidence that the chosen node will not become the primary of this epoch; empty while it
   * still may. Aborting stops a server that may be almost ready, and the next node may be just as
   * slow.
   */
  static List<Observation> collectEvidence(ClusterView view, PrimaryEpoch primaryEpoch) {
    String agent = "agent " + primaryEpoch.primary();
    if (view.findFreshReport(primaryEpoch.primary())
        .filter(r -> r.facts().isStoppedByLease())
        .isPresent()) {
      return List.of(new Observation(agent, Observation.Seen.LEASE_STOP_REPORTED, 0));
    }
    // An agent that lost its memory no longer knows whether it promoted in this epoch.
    if (view.hasVerdict(Verdict.STATE_LOST)
        || view.findFreshReport(primaryEpoch.primary())
            .filter(r -> hasFailed(r.server(), primaryEpoch))
            .isPresent()) {
      return List.of(new Observation(agent, Observation.Seen.PROMOTION_FAILED, 0));
    }
    if (!isGone(view, primaryEpoch.primary())
        && !view.hasFailedVolume(primaryEpoch.primary())
        && !isChosenNodeHung(view)) {
      return List.of();
    }
    List<Observation> seen = view.judgement().evidence();
    return seen.isEmpty()
        ? List.of(new Observation(agent, Observation.Seen.AGENT_SILENT, 0))
        : seen;
  }

  /** Whether the chosen node's agent is silent, and it or its host shows no sign of life. */
  private static boolean isGone(ClusterView view, NodeId chosen) {
    Duration limit = applyBackoff(view, view.times().responseTimeout());
    boolean unreachable =
        !view.observations(chosen).connected()
            || view.hasVerdict(Verdict.UNREACHABLE)
            || view.hasVerdict(Verdict.CRASHED);
    return unreachable
        && view.hasOperationLasted(limit)
        && view.observations(chosen).isSilentFor(view.now(), limit);
  }

  /** Whether the chosen node's agent or server has not answered once for a long time. */
  private static boolean isChosenNodeHung(ClusterView view) {
    Duration limit = applyBackoff(view, view.times().busyTimeout());
    return !view.hasVerdict(Verdict.DUPLICATE)
        && view.hasOperationLasted(limit)
        && view.suspectedSince()
            .filter(at -> view.now().since(at).compareTo(limit) >= 0)
            .isPresent();
  }

  /** Doubles a limit for each promotion that has failed since the last confirmed primary. */
  private static Duration applyBackoff(ClusterView view, Duration limit) {
    // Neither the last confirmed primary epoch nor the present one is a failed promotion.
    int failed = view.state().primaryEpochs().size() - 2;
    return limit.multipliedBy(1L << Math.clamp(failed, 0, MAX_DOUBLINGS));
  }

  private static boolean hasFailed(ObservedServer server, PrimaryEpoch primaryEpoch) {
    return switch (server) {
      case ObservedServer.Primary p -> !p.lineage().current().equals(primaryEpoch.timeline());
      // A standby may be in the middle of its promotion. If the promotion fails, the agent
      // stops the server.
      case ObservedServer.Standby s -> !canStillBePromoted(s, primaryEpoch);
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ -> true;
      case ObservedServer.Unresponsive _ -> false;
    };
  }

  /**
   * Whether the standby's agent can still carry out the promotion, rather than refuse it forever.
   */
  private static boolean canStillBePromoted(
      ObservedServer.Standby standby, PrimaryEpoch primaryEpoch) {
    boolean belowChoice = !standby.lineage().holds(standby.end(), primaryEpoch.start());
    boolean wasPromoted = primaryEpoch.start().timeline().isBelow(standby.end().timeline());
    return primaryEpoch.origin() == PrimaryEpoch.Origin.PROMOTED
        && !(standby.settled() && (belowChoice || wasPromoted));
  }
}
