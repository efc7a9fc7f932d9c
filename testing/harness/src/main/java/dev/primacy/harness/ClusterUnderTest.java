package dev.primacy.harness;

import dev.primacy.api.v1.OperationRecord;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.HostNetworkNamespaces.Cut;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The cluster that the benchmark breaks, with a network of its own if the test needs one. Each
 * method that causes a fault returns the {@link Repair} for it.
 */
public record ClusterUnderTest(
    ChaosCluster cluster, Optional<HostNetworkNamespaces> networks, Optional<LoopDisks> disks)
    implements FailoverCluster, AutoCloseable {

  /** Ends a fault and repairs its consequences. */
  @FunctionalInterface
  public interface Repair {
    void apply();

    static Repair ofAll(List<Repair> repairs) {
      return () -> repairs.forEach(Repair::apply);
    }
  }

  public static final Repair HEALS_BY_ITSELF = () -> {};

  /** Prepares a cluster without starting it. */
  public static ClusterUnderTest prepare(LocalClusterLayout.Spec spec, boolean onNetworks) {
    if (!onNetworks) {
      return new ClusterUnderTest(
          new ChaosCluster(spec, Optional.empty()), Optional.empty(), Optional.empty());
    }
    OwnNetwork.obstacle()
        .ifPresent(why -> {
          throw new CommandFailure(
              Exit.CONFIGURATION, "this fault needs network namespaces: " + why);
        });
    HostNetworkNamespaces networks =
        HostNetworkNamespaces.make(Math.max(spec.nodes(), LocalClusterLayout.MANAGERS));
    return new ClusterUnderTest(
        new ChaosCluster(spec, Optional.of(networks)), Optional.of(networks), Optional.empty());
  }

  /**
   * The disks lose power with their hosts, and go with the cluster. Build them before its start.
   */
  public ClusterUnderTest withDisks(LoopDisks newDisks) {
    return new ClusterUnderTest(cluster, networks, Optional.of(newDisks));
  }

  /** Stops the cluster, and removes its network and its disks. It may be called twice. */
  @Override
  public synchronized void close() {
    disks.ifPresent(LoopDisks::release);
    cluster.close();
    networks.ifPresent(HostNetworkNamespaces::close);
    disks.ifPresent(LoopDisks::remove);
  }

  @Override
  public ConnectionString connectionString() {
    return cluster.connectionString();
  }

  @Override
  public void arrange(FaultScenario scenario, Duration limit) {
    cluster.awaitManagers(limit);
    awaitSteady(limit);
    scenario.arrange(this);
    awaitSteady(limit);
  }

  @Override
  public Repair inject(FaultScenario scenario) {
    return scenario.inject(this);
  }

  public Repair inject(NetworkFault fault, NodeId node) {
    return fault.inject(networks.orElseThrow(), cluster.host(node))::close;
  }

  @Override
  public void awaitSteady(Duration limit) {
    cluster.awaitSteady(limit, _ -> {});
    cluster.awaitManagers(limit); // a restarted one must first replay its log
  }

  @Override
  public long epoch() {
    return cluster.fetchStatus().orElseThrow().getClusters(0).getEpoch();
  }

  @Override
  public Optional<OperationRecord> lastOperation() {
    return Optional.of(cluster.explain().getOperation());
  }

  public ManagerId leader() {
    return LocalCluster.findLeader(
            cluster.await(
                "a leader",
                Duration.ofMinutes(1),
                status -> LocalCluster.findLeader(status).isPresent()))
        .orElseThrow();
  }

  public boolean isLeaderBesidePrimary() {
    return cluster.managerBeside(cluster.findPrimary()).filter(leader()::equals).isPresent();
  }

  /** Separates the leader from the primary without a switchover, which would warm the JVMs up. */
  public void moveLeaderAwayFromPrimary() {
    if (isLeaderBesidePrimary()) {
      cluster.replaceLeader(leader());
    }
  }

  /**
   * Holds elections until the leader is where the scenario needs it. No switchover warms the JVMs
   * up.
   */
  public void placeLeaderFor(FaultScenario scenario, Duration limit) {
    Deadline deadline = Deadline.after(limit);
    while (isLeaderBesidePrimary() != scenario.needsLeaderBesidePrimary()) {
      if (deadline.hasPassed()) {
        throw new CommandFailure(Exit.FAILED, "no election gave the leader that this fault needs");
      }
      cluster.replaceLeader(leader());
    }
  }

  /** Returns a node that is not the primary and that satisfies {@code preferred}. */
  public NodeId standby(Predicate<NodeId> preferred) {
    NodeId primary = cluster.findPrimary();
    return cluster.plan().nodes().stream()
        .map(node -> node.id())
        .filter(node -> !node.equals(primary))
        .filter(preferred)
        .findFirst()
        .orElseThrow();
  }

  public Repair crash(NodeId node) {
    var _ = cluster.server(node).kill();
    return HEALS_BY_ITSELF;
  }

  /**
   * Kills all processes of a host: its server, its agent and its manager. The kernel keeps running
   * and refuses connections.
   */
  public Repair killHost(NodeId node) {
    Optional<ManagerId> manager = cluster.managerBeside(node);
    cluster.killHost(node);
    manager.ifPresent(cluster::killManager);
    return () -> {
      manager.ifPresent(cluster::startManager);
      cluster.startAgent(node);
    };
  }

  /** Like {@link #killHost}, but the host gives no answer, and its connections are not closed. */
  public Repair cutPower(NodeId node) {
    return cutPower(List.of(node));
  }

  /** The same for several hosts. All are cut off before the first process ends. */
  public Repair cutPower(List<NodeId> nodes) {
    List<Cut> cuts = nodes.stream().map(node -> cut(node, Direction.BOTH)).toList();
    List<Repair> starts = nodes.stream().map(this::killHost).toList();
    if (disks.isPresent()) {
      for (NodeId node : nodes) {
        networks.orElseThrow().killProcesses(cluster.host(node));
        disks.get().cutPower(cluster.host(node));
      }
    }
    return () -> {
      cuts.forEach(Cut::close);
      starts.forEach(Repair::apply);
    };
  }

  public Repair partition(NodeId node, Direction direction) {
    return cut(node, direction)::close;
  }

  /** Drops this share of the packets to the node's host. */
  public Repair losePackets(NodeId node, int percent) {
    return networks.orElseThrow().losePackets(cluster.host(node), percent)::close;
  }

  /** Lets a firewall drop all attempts to connect to the node's PostgreSQL from other hosts. */
  public Cut shutPort(NodeId node) {
    return cut(node, Direction.CONNECTIONS_TO_POSTGRES);
  }

  private Cut cut(NodeId node, Direction direction) {
    return networks.orElseThrow().cut(cluster.host(node), direction);
  }

  public Repair freeze(NodeId node) {
    FrozenProcesses frozen = cluster.freezeHost(node);
    return frozen::close;
  }

  public Repair moveTo(NodeId next) {
    cluster.startSwitchover(next);
    return HEALS_BY_ITSELF;
  }

  public Repair killManagers(List<ManagerId> managers) {
    managers.forEach(cluster::killManager);
    return () -> managers.forEach(cluster::startManager);
  }
}
