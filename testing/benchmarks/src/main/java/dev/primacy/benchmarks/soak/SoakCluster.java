package dev.primacy.benchmarks.soak;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.benchmarks.fixtures.PoolerProcesses;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.LoopDisks;
import dev.primacy.harness.NameServer;
import dev.primacy.harness.SetupCommand;
import dev.primacy.harness.SlowReplay;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The soak's hosts with their disks, certificates and archive, and what an administrator does on
 * them.
 */
final class SoakCluster implements AutoCloseable {
  final ClusterUnderTest testbed;
  final ChaosCluster cluster;
  final LocalClusterLayout layout;
  final Operator operator;
  final UnreliableArchive archive;
  final LoopDisks disks;
  final NameServer names;
  final SlowReplay slowReplay;
  final PoolerProcesses pooler = new PoolerProcesses();
  private final SoakPlan plan;
  private final Map<NodeId, Object> dataIdentities = new TreeMap<>();
  private boolean isClosed;

  SoakCluster(SoakPlan plan, LocalClusterLayout.Spec spec) {
    this.plan = plan;
    disks = new LoopDisks((plan.batchRows() == 0 ? 1L : 8L) << 30, plan.listDiskFeatures());
    HostNetworkNamespaces networks =
        HostNetworkNamespaces.make(Math.max(spec.nodes(), spec.managers()));
    networks.limitRetransmissions();
    names = new NameServer(networks);
    cluster = new ChaosCluster(spec, Optional.of(names));
    testbed = new ClusterUnderTest(cluster, Optional.of(networks), Optional.of(disks));
    layout = cluster.plan();
    operator = new Operator(cluster);
    slowReplay = new SlowReplay(cluster, Duration.ofMillis(125)); // 64 kB a second
    archive = new UnreliableArchive(layout, plan.tool());
  }

  void start(Consumer<String> progress) throws IOException {
    names.start(layout.directory().resolve("dnsmasq.log"));
    disks.build(cluster);
    for (PlannedNode node : layout.nodes()) {
      // With smaller buffers, every new rule would be proven by a checkpoint.
      Files.writeString(
          node.configFile(),
          Files.readString(node.configFile())
                  .replace("shared_buffers: 32MB", "shared_buffers: 48MB")
              + "  tags: "
              + plan.formatTags(cluster.host(node.id()))
              + "\n");
    }
    runScript("cp -r tls ca");
    renewCertificates();
    Map<String, String> settings = plan.buildPolicy();
    settings.putAll(archive.create());
    // Small WAL files are archived and removed often, even with few writes.
    settings.put("initdb.wal_segsize", plan.batchRows() == 0 ? "1MB" : "16MB");
    settings.put("parameters.archive_timeout", "5s");
    settings.put("parameters.checkpoint_timeout", "30s");
    settings.put("parameters.wal_keep_size", "32MB");
    settings.put("parameters.wal_level", "logical");
    // Otherwise PostgreSQL would cancel a blocking query before the soak misses the failover.
    settings.put("parameters.max_standby_streaming_delay", "-1");
    cluster.start(settings, this::awaitReplication, progress);
    executeOnPrimary(
        "alter role app replication; create extension amcheck; set role app; "
            + Workload.CREATE_TABLE);
    executeOnPrimary(ImpoliteApplication.CREATE_ROLE);
    pooler.start(cluster);
    archive.backUp(layout.node(cluster.findPrimary()));
    var _ = listClonedNodes();
  }

  /**
   * Waits until the managers say that all nodes stream from their upstreams, and that the policy is
   * in force.
   */
  void awaitReplication() {
    var _ =
        cluster.await(
            "all nodes to stream",
            Check.WAIT_TIMEOUT,
            status -> status.getClustersList().stream().anyMatch(this::isReplicating));
  }

  private boolean isReplicating(ClusterStatus status) {
    return status.getPhase() == Phase.PHASE_STEADY
        && status.getDurability().getPendingCount() == 0
        && status.getDurability().getRequired() == plan.countSyncStandbys()
        && status.getDiagnosticsList().stream()
            .noneMatch(each -> each.getCode().equals("upstream_not_used"))
        && status.getNodesList().stream()
                .filter(node -> node.getState() == NODE_STATE_STREAMING)
                .count()
            == plan.countNodes() - 1;
  }

  ClusterStatus fetchStatus() {
    return cluster
        .await("the status", Check.WAIT_TIMEOUT, status -> status.getClustersCount() > 0)
        .getClusters(0);
  }

  /** Whether the primary was replaced without a request since this epoch. */
  boolean hasFailedOverSince(long epoch) {
    return cluster.fetchHistory().getOperationsList().stream()
        .anyMatch(operation ->
            operation.getEpoch() > epoch
                && (!operation.hasPlanned()
                    || (operation.getPlanned().hasFault() && operation.hasProblem())));
  }

  List<NodeId> listNodes() {
    return layout.nodes().stream().map(PlannedNode::id).toList();
  }

  NodeId findNextStandby() {
    return listNodes().get((cluster.host(cluster.findPrimary()) + 1) % plan.countNodes());
  }

  /**
   * A switchover to a cascading standby is refused, with the advice to go by way of its upstream.
   */
  void switchOverTo(NodeId node) {
    String command = "switchover --yes --to ";
    operator.repeat(
        command + node,
        () ->
            plan.findUpstream(cluster.host(node))
                .ifPresent(upstream -> operator.repeat(command + upstream)));
  }

  String executeOnPrimary(String sql) {
    return execute(cluster.findPrimary(), sql);
  }

  List<String> executeOnAll(String sql) {
    return listNodes().stream().map(node -> execute(node, sql)).toList();
  }

  String execute(NodeId node, String sql) {
    return cluster.server(node).executeSql("\\c app\n" + sql);
  }

  /** Closes the current WAL file, and waits until the archiver has nothing older left. */
  void archiveAllWal() {
    executeOnPrimary("select pg_logical_emit_message(true, 'soak', '')");
    String file = executeOnPrimary("select pg_walfile_name(pg_switch_wal())");
    Check.RESTORE.await(
        "the archiver has not reached " + file,
        () ->
            executeOnPrimary(
                    "select name from pg_ls_archive_statusdir() where name like '%%.ready' and name <= '%s.ready'"
                        .formatted(file))
                .isEmpty());
  }

  List<ProcessHandle> listProcesses(NodeId node) {
    return testbed.networks().orElseThrow().listProcesses(cluster.host(node));
  }

  private void killAllProcesses(NodeId node) {
    testbed.networks().orElseThrow().killProcesses(cluster.host(node));
  }

  /** Removes a node with all its files except the logs, and starts an empty one under its name. */
  void replaceNode(NodeId node) {
    cluster.killAgent(node);
    runPgCtl(node, "stop", "--mode=immediate"); // a kill would leave its shared memory behind
    operator.repeat("remove-node --yes " + node);
    runScript(
        "rm -rf %1$s/disk/data* %1$s/wal-disk/* && find %1$s/state -type f ! -name '*.log' -delete"
            .formatted(node));
    disks.flush(cluster.host(node));
    dataIdentities.remove(node);
    cluster.startAgent(node);
    var _ =
        cluster.await(
            node + " to join",
            Check.WAIT_TIMEOUT,
            status ->
                status.getClustersList().stream()
                    .anyMatch(each -> each.getNodesCount() == plan.countNodes()));
  }

  void restartEmpty(ManagerId manager) {
    cluster.killManager(manager);
    runScript("find %s/raft -mindepth 1 -delete && sync -f %<s/raft".formatted(manager));
    cluster.startManager(manager);
    var _ =
        cluster.await(
            manager + " to start",
            Check.WAIT_TIMEOUT,
            status ->
                status.getManagersList().stream()
                    .anyMatch(each -> each.getRole() == ManagerRole.MANAGER_ROLE_WAITING));
  }

  /**
   * Returns the nodes that were cloned since the last call. A clone makes a new {@code base}; a
   * rewind does not.
   */
  List<NodeId> listClonedNodes() throws IOException {
    List<NodeId> cloned = new ArrayList<>();
    for (PlannedNode node : layout.nodes()) {
      Object now = Files.readAttributes(node.dataDir().resolve("base"), "fileKey,creationTime");
      Object before = dataIdentities.put(node.id(), now);
      if (before != null && !before.equals(now)) {
        cloned.add(node.id());
      }
    }
    return cloned;
  }

  void renewCertificates() {
    layout.managers().forEach(manager -> renew("manager " + manager.id()));
    listNodes().forEach(node -> renew("agent " + layout.cluster() + "/" + node));
    renew("operator local");
    renew("client pooler");
  }

  private void renew(String holder) {
    Operator.Answer issued =
        operator.run("cert issue " + holder, "--dir=" + layout.directory().resolve("ca"));
    Check.HEALS.require(issued.succeeded(), issued.output());
    runScript(
        "install -m 600 -o %1$s ca/%2$s.pem next && mv next tls/%2$s.pem"
            .formatted(layout.user().name(), holder.replace(' ', '-').replace('/', '.')));
  }

  /** Stands in for the systemd units of a released cluster, in which Primacy starts no server. */
  void startUnmanagedServers() {
    for (NodeStatus status : fetchStatus().getNodesList()) {
      NodeId node = new NodeId(status.getName());
      if (status.getObserved() && cluster.server(node).findPostmaster().isEmpty()) {
        killOrphans(node);
        runPgCtl(node, "start", "--log=" + layout.node(node).stateDir().resolve("postgresql.log"));
      }
    }
  }

  /**
   * systemd does this when the postmaster dies. A slot synchronization worker that waits for replay
   * never notices that death, and would prevent each start.
   */
  private void killOrphans(NodeId node) {
    Optional<Path> data = Optional.of(layout.node(node).directory().resolve("disk/data"));
    listProcesses(node).stream()
        .filter(process -> RunningProcesses.readWorkingDirectory((int) process.pid()).equals(data))
        .forEach(process -> {
          operator.log("killing the orphan " + RunningProcesses.readTitle((int) process.pid()));
          process.destroyForcibly();
        });
  }

  private void runPgCtl(NodeId id, String action, String option) {
    PlannedNode node = layout.node(id);
    List<String> command = new ArrayList<>(node.prefix());
    command.addAll(
        layout
            .user()
            .wrapCommand(
                List.of(
                    layout.binDir().resolve("pg_ctl").toString(),
                    action,
                    option,
                    "--pgdata=" + node.directory().resolve("disk/data"))));
    operator.log(
        "pg_ctl %s on %s: %s"
            .formatted(action, id, ProgramRunner.run(command, "", Check.WAIT_TIMEOUT).lastLine()));
  }

  /** Runs a shell script in the cluster's directory. */
  private void runScript(String script) {
    SetupCommand.require(
        List.of("sh", "-c", "cd \"$1\" || exit; " + script, "sh", layout.directory().toString()),
        "",
        Check.WAIT_TIMEOUT);
  }

  /** Stops everything. PostgreSQL's logs are copied out of the disks, whose images stay. */
  @Override
  public synchronized void close() {
    if (!isClosed) {
      isClosed = true;
      slowReplay.close();
      disks.release();
      pooler.close();
      cluster.close();
      listNodes().forEach(this::killAllProcesses);
      names.close();
      testbed.close();
    }
  }
}
