package dev.primacy.harness;

import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ResumeRequest;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.units.Units;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.HostPlacement;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.RestartableProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The playground's cluster, with the faults and requests that only tests and benchmarks need. */
public final class ChaosCluster extends LocalCluster {
  /** The {@code failover.delay} unless a test sets another. The default would slow tests down. */
  public static final String SHORT_DELAY = Units.formatTime(Policy.Times.SHORT.failoverDelay());

  /**
   * Writes all files that the processes need, but starts none.
   *
   * @param placement the hosts; empty for a cluster on loopback
   */
  public ChaosCluster(LocalClusterLayout.Spec spec, Optional<HostPlacement> placement) {
    super(
        spec, placement, (role, _) -> StartupCacheTraining.formatJvmOption(spec.directory(), role));
    writeFiles(PrivateCa::createAndIssue);
    try {
      StartupCacheTraining.copyTo(spec.directory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!spec.user().isCaller()) { // the tests run further programs in the directory
      String directory = spec.directory().toString();
      SetupCommand.require(List.of("chmod", "700", directory), "");
      SetupCommand.require(List.of("chown", "-R", spec.user().name(), directory), "");
    }
  }

  /** Starts all processes and waits until the cluster is ready, with progress messages. */
  public void start(Duration limit, Consumer<String> progress) {
    start(Map.of(), () -> awaitSteady(limit, progress), progress);
  }

  /** The same, with further keys of the cluster's configuration, and a wait that suits them. */
  public void start(Map<String, String> settings, Runnable awaitReady, Consumer<String> progress) {
    Map<String, String> all = new TreeMap<>(settings);
    all.putIfAbsent(ConfigurationKeys.FAILOVER_DELAY.name(), SHORT_DELAY);
    startManagers(progress);
    startNodes(all, progress);
    awaitReady.run();
    createApplicationDatabase();
  }

  /** Returns the variables with which a command finds the managers and its certificate. */
  public Map<String, String> buildOperatorEnvironment() {
    String managers =
        plan().managers().stream()
            .map(manager -> manager.api().toString())
            .collect(Collectors.joining(","));
    Map<String, String> environment = new HashMap<>();
    environment.put("HOME", plan().directory().toString());
    environment.put("PRIMACY_MANAGERS", managers);
    environment.put("PRIMACY_CLIENT_FILE", "none");
    // A playground in another network namespace may have the same addresses.
    environment.put("PRIMACY_PLAYGROUNDS", plan().directory().toString());
    if (plan().hasTls()) {
      environment.put("PRIMACY_CERTIFICATES", plan().tlsDirectory().toString());
    }
    return environment;
  }

  /** Explains the last change of primary. */
  public ExplainResponse explain() {
    ExplainRequest last = ExplainRequest.newBuilder().setCluster(plan().cluster().name()).build();
    return queryManagers(operator -> operator.explain(last));
  }

  /** Does what {@code primacy resume} does; returns how many failovers had been counted. */
  public int resumeFailovers() {
    ResumeRequest request = ResumeRequest.newBuilder().setCluster(plan().cluster().name()).build();
    return queryManagers(operator -> operator.resume(request)).getCounted();
  }

  /** Does what {@code primacy reinit} does. */
  public void reinit(NodeId node) {
    ReinitNodeRequest request =
        ReinitNodeRequest.newBuilder()
            .setCluster(plan().cluster().name())
            .setNode(node.name())
            .build();
    var _ = queryManagers(operator -> operator.reinitNode(request));
  }

  /** Returns what would prevent a switchover, and what it would cost. */
  public SwitchoverResponse wouldSwitchover(NodeId to) {
    SwitchoverRequest request = buildSwitchoverRequest(to).setDryRun(true).build();
    return queryManagers(operator -> operator.switchover(request));
  }

  /** Returns the number of the host on which a node runs, and the manager beside it. */
  public int host(NodeId node) {
    return plan().nodes().stream().map(PlannedNode::id).toList().indexOf(node);
  }

  /** Returns the manager on the same host as the node, if there is one. */
  public Optional<ManagerId> managerBeside(NodeId node) {
    return plan().managers().stream().skip(host(node)).map(PlannedManager::id).findFirst();
  }

  public void startManager(ManagerId id) {
    processes().manager(id).start();
  }

  public void killManager(ManagerId id) {
    processes().manager(id).kill();
  }

  /** Returns the process of a node's agent; empty if it does not run. */
  public Optional<ProcessHandle> agent(NodeId node) {
    return processes().agent(node).findProcess();
  }

  public void startAgent(NodeId node) {
    processes().agent(node).start();
  }

  public void killAgent(NodeId node) {
    processes().agent(node).kill();
  }

  /** Kills the agent and all processes of its server, as if the host had crashed. */
  public void killHost(NodeId node) {
    List<ProcessHandle> server = ServerProcesses.list(server(node));
    processes().agent(node).kill();
    server.forEach(ProcessHandle::destroyForcibly);
  }

  /** Freezes the agent and all processes of its server, until the result is closed. */
  public FrozenProcesses freezeHost(NodeId node) {
    List<ProcessHandle> all =
        new ArrayList<>(processes().agent(node).findProcess().stream().toList());
    all.addAll(ServerProcesses.list(server(node)));
    return FrozenProcesses.of(all);
  }

  /** Freezes only the PostgreSQL server. */
  public FrozenProcesses freezeServer(NodeId node) {
    return FrozenProcesses.of(ServerProcesses.list(server(node)));
  }

  /** Freezes only the agent. */
  public FrozenProcesses freezeAgent(NodeId node) {
    return FrozenProcesses.of(processes().agent(node).findProcess().stream().toList());
  }

  /** Returns the process IDs of the running managers. */
  public List<Long> managerPids() {
    return pids(processes().managers());
  }

  /** Returns the process IDs of the running agents. */
  public List<Long> agentPids() {
    return pids(processes().agents());
  }

  private static List<Long> pids(List<RestartableProcess> children) {
    return children.stream()
        .flatMap(child -> child.findProcess().map(ProcessHandle::pid).stream())
        .toList();
  }
}
