package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Records the highest WAL position that each synchronous standby has acknowledged, as the primary's
 * own agent reports it. The positions belong to a {@link SyncStandbyGrant}, because a node that was
 * wiped or cloned gets a new one and starts again.
 *
 * <p>PostgreSQL identifies a standby only by its {@code application_name}. Another program that
 * uses that name can acknowledge commits which the standby does not hold.
 */
final class AcknowledgedPositions {

  private final SortedMap<SyncStandbyGrant, Position> furthest = new TreeMap<>();

  void update(ClusterState state, AgentReport report) {
    for (PrimaryEpoch primaryEpoch : state.primaryEpochs()) {
      if (primaryEpoch.primary().equals(report.node())
          && report.server() instanceof ObservedServer.Primary primary
          && primary.lineage().current().equals(primaryEpoch.timeline())) {
        primaryEpoch.rules().forEach(rule -> update(rule, primary));
      }
    }
  }

  private void update(LoggedDurabilityRule rule, ObservedServer.Primary primary) {
    for (SyncStandbyGrant a : rule.rule().syncStandbys()) {
      primary
          .findWalsenders(a.applicationName())
          .map(w -> primary.lineage().toPosition(w.flushed()))
          .forEach(
              claim -> furthest.merge(a, claim, (one, other) -> one.isBefore(other) ? other : one));
    }
  }

  /** Forgets the grants that no durability rule names any more. */
  void retainGrantsOf(ClusterState state) {
    furthest
        .keySet()
        .removeIf(a ->
            state.primaryEpochs().stream()
                .flatMap(primaryEpoch -> primaryEpoch.rules().stream())
                .noneMatch(rule -> rule.rule().syncStandbys().contains(a)));
  }

  SortedMap<SyncStandbyGrant, Position> furthest() {
    return furthest;
  }
}
