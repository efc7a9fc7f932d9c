package dev.primacy.cli.cluster;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;

/** Refuses a command for a cluster that Primacy only observes. */
final class ManagedClusterCheck {
  private ManagedClusterCheck() {}

  /** Ends a command before it asks or waits, if the managers would refuse it anyway. */
  static void requireManaged(ClusterStatus cluster) {
    if (ObservedClusterDiagnostics.isObserved(cluster)) {
      throw new CommandFailure(
          Exit.FAILED, Refusal.forObservedCluster(cluster.getName(), cluster.getName()).message());
    }
  }
}
