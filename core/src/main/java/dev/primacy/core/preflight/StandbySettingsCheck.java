package dev.primacy.core.preflight;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.view.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Compares the settings that must not be lower on a standby than on its primary, such as {@code
 * max_connections}. A standby with less stops to replay WAL when the primary gets more.
 */
public final class StandbySettingsCheck {

  private StandbySettingsCheck() {}

  /** A setting of a standby whose value is below the one that its primary has. */
  public record TooLow(String name, long value, long needed, NodeId primary) {}

  /** Returns the settings that are too low on this node. There are none on a primary. */
  public static List<TooLow> findTooLowSettings(ClusterView view, NodeId standby) {
    Optional<NodeId> primary = view.state().primary().filter(id -> !id.equals(standby));
    SortedMap<String, Long> own = getLimits(view, standby);
    List<TooLow> lower = new ArrayList<>();
    primary.ifPresent(id ->
        getLimits(view, id)
            .forEach((name, needed) -> {
              long value = own.getOrDefault(name, needed);
              if (value < needed) {
                lower.add(new TooLow(name, value, needed, id));
              }
            }));
    return List.copyOf(lower);
  }

  private static SortedMap<String, Long> getLimits(ClusterView view, NodeId node) {
    return view.observations(node)
        .report()
        .map(heard -> getLimits(heard.report()))
        .orElseGet(TreeMap::new);
  }

  private static SortedMap<String, Long> getLimits(AgentReport report) {
    return report.facts().limits().values();
  }
}
