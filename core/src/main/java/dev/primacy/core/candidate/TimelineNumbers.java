package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.SKIP_ARCHIVED_TIMELINES;
import static dev.primacy.core.safeguard.Safeguard.SKIP_ORDERED_TIMELINES;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import java.util.List;

/**
 * Chooses the number of a promotion's timeline: the next above all that a promotion may have taken
 * (I15).
 *
 * <p>PostgreSQL by itself takes the next number that the server does not know. Suppose b is
 * promoted from timeline 1 and fails unseen, and then c is promoted. Both would write different WAL
 * under the same file names. But no number is skipped without need, because a restore ends silently
 * at a number that its archive lacks.
 */
public final class TimelineNumbers {
  private TimelineNumbers() {}

  static int chooseNext(ClusterView view) {
    int taken = view.state().timelines().last() - (hasLastNeverBegun(view) ? 1 : 0);
    if (view.safeguards().isOff(SKIP_ORDERED_TIMELINES)) {
      taken = 0;
    }
    for (NodeId node : view.state().nodes().ids()) {
      taken = Math.max(taken, findHighestKnownTo(view, node));
    }
    return taken + 1;
  }

  /**
   * Returns the highest number that only this node knows, and the log does not; 0 if there is none.
   */
  public static int findHighestUnlogged(ClusterView view, NodeId node) {
    int known = findHighestKnownTo(view, node);
    return known > view.state().timelines().last() ? known : 0;
  }

  /** A timeline number never becomes free again, so a report of any age counts. */
  private static int findHighestKnownTo(ClusterView view, NodeId node) {
    return view.observations(node)
        .report()
        .filter(heard -> !view.hasOtherSystemId(heard.report()))
        .map(heard -> heard.report().facts())
        .map(facts ->
            Math.max(
                facts.server().newestTimeline().map(Timeline::number).orElse(0),
                view.safeguards().isOn(SKIP_ARCHIVED_TIMELINES)
                    ? facts.wal().archivedTimeline()
                    : 0))
        .orElse(0);
  }

  /**
   * Whether the promotion that got the last timeline number has not begun, and never will. An agent
   * records an attempt on disk before it promotes, and makes no attempt after it has promised a
   * later epoch.
   */
  private static boolean hasLastNeverBegun(ClusterView view) {
    ClusterState state = view.state();
    PrimaryEpoch last = state.primaryEpochs().getLast();
    return last.origin() == PrimaryEpoch.Origin.PROMOTED
        && last.timeline().number() == state.timelines().last()
        && view.findFreshReport(last.primary())
            .filter(r -> r.hasPromised(state) && r.memory().attempted().isBefore(last.epoch()))
            .filter(r -> isChosenProcess(state, last, r))
            .isPresent();
  }

  /**
   * Whether the report comes from the agent's process that was chosen. A later process may run on a
   * restored disk image, whose state file does not show an attempt that was made.
   */
  private static boolean isChosenProcess(
      ClusterState state, PrimaryEpoch chosen, AgentReport report) {
    return state.history().stream()
        .filter(operation -> operation.epoch().equals(chosen.epoch()))
        .flatMap(operation -> operation.choice().stream())
        .anyMatch(choice -> choice.agentIncarnation() == report.incarnation().agent());
  }

  /** Returns the ordered timelines whose numbers the promotion of this epoch skips. */
  public static List<OrderedTimeline> listSkippedBy(ClusterState state, PrimaryEpoch promotion) {
    return state.timelines().ordered().stream()
        .filter(ordered -> promotion.start().timeline().isBelow(ordered.timeline()))
        .filter(ordered -> ordered.timeline().isBelow(promotion.timeline()))
        .toList();
  }
}
