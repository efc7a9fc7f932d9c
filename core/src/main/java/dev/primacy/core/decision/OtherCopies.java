package dev.primacy.core.decision;

import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Position;
import dev.primacy.core.cluster.Reign;
import dev.primacy.core.node.ObservedServer;

/**
 * Decides whether a diverged node may be rewound before CONFIRM. Its data are unusable during a
 * rewind. So other nodes must hold its acknowledged commits, in case the new primary is destroyed
 * meanwhile. These nodes need not be running.
 */
final class OtherCopies {

  private OtherCopies() {}

  /** Whether W other standbys hold all WAL that this node shares with the new primary. */
  static boolean areEnough(ClusterView view, NodeId id, ObservedServer.Standby diverged) {
    Reign reign = view.state().reigns().getLast();
    Position shared =
        NodeGoals.reach(view.state())
            .orElseThrow()
            .lineage()
            .sharedWith(diverged.lineage(), diverged.end());
    long copies =
        view.state().nodes().byId().entrySet().stream()
            .filter(e -> !e.getKey().equals(id) && !e.getKey().equals(reign.primary()))
            .filter(e -> e.getValue().rebuild().isEmpty() && !view.sight(e.getKey()).isRestored())
            .flatMap(e -> view.sight(e.getKey()).report().stream())
            .filter(
                heard -> !view.isForeign(heard.report()) && holds(heard.report().server(), shared))
            .count();
    return copies >= reign.newestRule().rule().required();
  }

  private static boolean holds(ObservedServer server, Position wanted) {
    return switch (server) {
      case ObservedServer.Standby s -> s.lineage().holds(s.end(), wanted);
      // A primary holds all WAL of its timeline, also what it wrote after its last report.
      case ObservedServer.Primary p -> p.lineage().contains(wanted);
      case ObservedServer.Down _,
          ObservedServer.Unresponsive _,
          ObservedServer.Absent _,
          ObservedServer.Unusable _ ->
          false;
    };
  }
}
