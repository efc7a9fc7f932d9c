package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds the commits that only a stranger has acknowledged: a program that streams under a standby's
 * name. The protocol protects such a commit from the moment at which the manager has seen it in a
 * report of the primary. Before that it can be lost (docs/design/rare-faults.md).
 */
public final class CommitsAcknowledgedByForeignStandbys {

  private record Commit(SimulatedHost host, SimulatedWalRecord record) {}

  private final World world;
  private final List<Commit> unseen = new ArrayList<>();

  CommitsAcknowledgedByForeignStandbys(World world) {
    this.world = world;
  }

  public void add(SimulatedHost host, SimulatedWalRecord record) {
    unseen.add(new Commit(host, record));
  }

  /** Passes the commits that this report shows as acknowledged on to the invariants. */
  void seenBy(SimulatedManager manager, AgentReport report) {
    if (unseen.isEmpty() || !(report.server() instanceof ObservedServer.Primary primary)) {
      return;
    }
    ClusterState state = manager.controller().state();
    if (state.operation() instanceof Operation.Steady && state.equals(world.raft().state())) {
      PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
      List<Commit> seen =
          unseen.stream().filter(c -> shows(primary, primaryEpoch, c.record())).toList();
      unseen.removeAll(seen);
      seen.forEach(commit -> world.acknowledged(commit.host(), commit.record(), true));
    }
  }

  private static boolean shows(
      ObservedServer.Primary primary, PrimaryEpoch primaryEpoch, SimulatedWalRecord record) {
    DurabilityRule rule = primaryEpoch.newestRule().rule();
    long names =
        rule.syncStandbys().stream()
            .filter(grant ->
                primary
                    .findWalsenders(grant.applicationName())
                    .anyMatch(w -> w.flushed().value() >= record.end()))
            .count();
    return record.timeline().equals(primaryEpoch.timeline())
        && primary.lineage().current().equals(primaryEpoch.timeline())
        && !primaryEpoch.mayBeAsync()
        && names >= rule.required();
  }
}
