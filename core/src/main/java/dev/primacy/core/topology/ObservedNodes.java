package dev.primacy.core.topology;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.topology.ClusterTopology.Role;
import dev.primacy.core.topology.DisplayedNode.Lag;
import dev.primacy.core.topology.DisplayedNode.State;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Finds role, state and lag of servers that Primacy does not manage, from the reports alone. */
public record ObservedNodes(ClusterView view) {

  /** Returns the primary; in an observed cluster, empty unless exactly one runs. */
  public Optional<NodeId> findPrimary() {
    if (!view.state().isObserved()) {
      return view.state().primary();
    }
    List<NodeId> running = view.listNodesRunningAsPrimary();
    return running.size() == 1 ? Optional.of(running.getFirst()) : Optional.empty();
  }

  public Optional<Primary> findPrimaryServer() {
    return findPrimary()
        .flatMap(view::findFreshReport)
        .map(AgentReport::server)
        .filter(Primary.class::isInstance)
        .map(Primary.class::cast);
  }

  Role determineRole(NodeId id) {
    if (view.listNodesRunningAsPrimary().contains(id)) {
      return Role.PRIMARY;
    }
    return view.runningStandby(id).isPresent() || findPrimary().isPresent()
        ? Role.STANDBY
        : Role.UNKNOWN;
  }

  State stateOfPrimary(NodeId id) {
    return findPrimary().equals(Optional.of(id)) ? State.RUNNING : State.UNEXPECTED_PRIMARY;
  }

  State stateOfStandby(NodeId id, Standby standby) {
    if (hasOtherDatabase(id)) {
      return State.FOREIGN;
    }
    if (standby.upstream().isEmpty()) {
      return State.DETACHED;
    }
    if (!standby.receiving() && standby.getsWal() && view.listNodesFollowingSource().contains(id)) {
      // The standby gets its WAL from the archive.
      return State.CATCHING_UP;
    }
    if (!standby.receiving()
        || standby.lacksWal()
        || findPrimaryServer().filter(p -> !p.lineage().contains(standby.end())).isPresent()) {
      return State.CONNECTING;
    }
    return findWalsender(standby).filter(sender -> !sender.streaming()).isPresent()
        ? State.CATCHING_UP
        : State.STREAMING;
  }

  /**
   * A standby that the primary does not see, such as a cascading one, is judged by its own report.
   */
  Optional<Lag> computeLag(NodeId id) {
    return view.runningStandby(id)
        .filter(_ -> !hasOtherDatabase(id))
        .flatMap(standby ->
            findPrimaryServer()
                .filter(primary -> primary.lineage().contains(standby.end()))
                .map(primary ->
                    Lag.measure(
                        primary.flushed(),
                        findWalsender(standby)
                            .orElseGet(() ->
                                new Walsender(
                                    "",
                                    false,
                                    standby.end().lsn(),
                                    standby.end().lsn(),
                                    standby.replayed())))));
  }

  /**
   * Standbys that were made by hand often have the same name. Then their positions tell them apart.
   */
  private Optional<Walsender> findWalsender(Standby standby) {
    return standby
        .upstream()
        .filter(source -> standby.receiving() && !isStandbyAt(source.address()))
        .flatMap(source ->
            findPrimaryServer().stream()
                .flatMap(primary -> primary.findWalsenders(source.applicationName()))
                .filter(sender -> !sender.replayed().equals(Lsn.ZERO))
                .min(
                    Comparator.comparingLong(sender ->
                        Math.abs(sender.replayed().value() - standby.replayed().value()))));
  }

  private boolean isStandbyAt(String address) {
    return view.listFreshReports()
        .anyMatch(r ->
            r.server() instanceof Standby && r.settings().replicationAddress().equals(address));
  }

  private boolean hasOtherDatabase(NodeId id) {
    return findPrimary()
        .flatMap(view::findFreshReport)
        .flatMap(primary ->
            view.findFreshReport(id)
                .filter(own -> !own.facts().systemId().equals(primary.facts().systemId())))
        .isPresent();
  }
}
