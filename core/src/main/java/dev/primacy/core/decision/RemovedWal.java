package dev.primacy.core.decision;

import dev.primacy.core.cluster.Node;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import java.util.Optional;

/**
 * Finds standbys that need WAL which the primary has removed. Such a standby asks for it forever,
 * and follows again only after it has got that WAL from the archive, or has been cloned.
 *
 * <p>This is no guess about how far a standby is behind. Its own agent says that it has replayed
 * all its WAL and gets none, and the primary's agent says which WAL is left. A standby that is only
 * slow still receives. A cascading one tries the primary first.
 */
public final class RemovedWal {

  private RemovedWal() {}

  /** Whether the node is on the primary's history, but the WAL after its end no longer exists. */
  public static boolean isNeededBy(ClusterView view, NodeId id) {
    if (view.state().primary().filter(id::equals).isPresent()) {
      return false;
    }
    Optional<ObservedServer.Primary> primary = view.runningPrimary();
    return primary.isPresent()
        && view.findFreshReport(id)
            .filter(r -> r.hasPromised(view.state()))
            .flatMap(r ->
                r.server() instanceof ObservedServer.Standby s ? Optional.of(s) : Optional.empty())
            .filter(s -> (s.lacksWal() && !s.isCascading()) || (s.isDetached() && s.settled()))
            .filter(s -> s.end().lsn().isBefore(primary.get().oldestWal()))
            .filter(s -> NodeProvisioning.isOnHistory(view, s))
            .isPresent()
        && !isSentWal(view, id, primary.get());
  }

  /**
   * Whether the primary still sends WAL to the node. A walsender can finish a file that was removed
   * meanwhile. The node's report may also be older than the primary's.
   */
  private static boolean isSentWal(ClusterView view, NodeId id, ObservedServer.Primary primary) {
    return view.state()
        .nodes()
        .find(id)
        .flatMap(Node::grant)
        .flatMap(grant -> primary.findWalsender(grant.applicationName()))
        .filter(w -> !w.flushed().equals(Lsn.ZERO))
        .isPresent();
  }
}
