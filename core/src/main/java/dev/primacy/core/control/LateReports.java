package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Measures how slow the hosts of a cluster are, by the late reports of its primary's agent.
 *
 * <p>A primary that was silent several times, and came back each time, is slow and not dead. A
 * failover would only add work, so its next silence is tolerated for longer. The measure outlasts a
 * change of primary, because hosts are often starved together.
 */
final class LateReports {

  private static final Duration WINDOW = Duration.ofMinutes(1);
  // Fewer late reports are single stalls, which say nothing about the next one.
  private static final int REPEATED = 3;
  private static final int MARGIN = 3;

  private record Gap(Duration length, MonoTime end) {}

  private final List<Gap> longestFirst = new ArrayList<>();

  /** A report in which the server had answered its agent. */
  private record Answer(Epoch epoch, Incarnation incarnation, MonoTime at) {}

  private Optional<Answer> last = Optional.empty();

  /** Takes a report of the primary's agent. One without an answer of the server counts as none. */
  void recordReport(AgentReport report, ClusterState state, MonoTime now) {
    if (!(report.server() instanceof ObservedServer.Unresponsive)) {
      last.filter(
              a -> a.epoch().equals(state.epoch()) && a.incarnation().equals(report.incarnation()))
          .ifPresent(a -> recordGap(now.since(a.at()), state.policy().times(), now));
      last = Optional.of(new Answer(state.epoch(), report.incarnation(), now));
    }
  }

  private void recordGap(Duration length, Times configured, MonoTime now) {
    if (length.compareTo(configured.suspectAfter()) > 0) {
      longestFirst.add(new Gap(length, now));
      longestFirst.sort(Comparator.comparing(Gap::length).reversed());
    }
    longestFirst.removeIf(gap -> now.since(gap.end()).compareTo(WINDOW) > 0);
  }

  /** Returns the limits that apply now. */
  Times adaptTimeouts(Times configured) {
    return longestFirst.size() < REPEATED
        ? configured
        : configured.withToleratedSilence(
            longestFirst.get(REPEATED - 1).length().multipliedBy(MARGIN));
  }
}
