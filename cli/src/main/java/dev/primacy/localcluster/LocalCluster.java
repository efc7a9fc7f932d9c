package dev.primacy.localcluster;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.OperatorServiceGrpc.OperatorServiceBlockingStub;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ResumeRequest;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.document.ConfigurationKeys;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Three managers and some PostgreSQL nodes with their agents, as processes of this host. It can
 * start, stop, kill and freeze each of them.
 */
public final class LocalCluster implements AutoCloseable {

  // After a bulk load, the primary may have written much that no manager has seen: see ADR 0016.
  private static final long MOST_LOST_BYTES = 1L << 30;
  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration LEADER_AGREED = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(200);
  // The log may grow by a few entries between two queries.
  private static final long CAUGHT_UP = 5;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration MANAGERS_UP = Duration.ofMinutes(1);
  private static final Duration READY = Duration.ofMinutes(1);
  private static final Set<SwitchoverCheck> COMING =
      Set.of(
          SwitchoverCheck.SWITCHOVER_CHECK_TARGET_CAUGHT_UP,
          SwitchoverCheck.SWITCHOVER_CHECK_TARGET_STREAMS,
          SwitchoverCheck.SWITCHOVER_CHECK_TARGET_REACHED,
          SwitchoverCheck.SWITCHOVER_CHECK_TARGET_HAS_SLOTS,
          SwitchoverCheck.SWITCHOVER_CHECK_POOLERS_CAN_PAUSE,
          SwitchoverCheck.SWITCHOVER_CHECK_PRIMARY_HEALTHY);

  private final Ports.Reservations ports = new Ports.Reservations();
  private final LocalClusterLayout plan;
  private final LocalClusterProcesses processes;
  private @Nullable ManagerClient managers; // guarded by this

  private LocalCluster(
      LocalClusterLayout.Spec spec, Optional<HostPlacement> placement, boolean learns) {
    this.plan = LocalClusterLayout.of(spec, placement.orElseGet(() -> Ports.ofThisHost(ports)));
    this.processes =
        new LocalClusterProcesses(plan, StagedProgram.launcher(plan.program()), learns);
  }

  /** Writes all files that the processes need, but starts none. */
  public static LocalCluster prepare(LocalClusterLayout.Spec spec) {
    return written(new LocalCluster(spec, Optional.empty(), false));
  }

  /** Writes all files for a cluster on the given hosts, but starts no process. */
  public static LocalCluster prepare(LocalClusterLayout.Spec spec, HostPlacement placement) {
    return written(new LocalCluster(spec, Optional.of(placement), false));
  }

  /** Writes all files for a cluster whose processes save a start-up cache when they end. */
  static LocalCluster prepareToLearn(LocalClusterLayout.Spec spec) {
    return written(new LocalCluster(spec, Optional.empty(), true));
  }

  private static LocalCluster written(LocalCluster cluster) {
    try {
      cluster.write();
      return cluster;
    } catch (CommandFailure e) {
      cluster.removeFiles();
      throw e;
    }
  }

  private void write() {
    try {
      StagedProgram.stage(Files.createDirectories(plan.program()));
      LocalClusterConfigurationFiles files = new LocalClusterConfigurationFiles(plan);
      files.write();
      files.giveAway();
      processes.requireUsable();
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED, "cannot use %s: %s".formatted(plan.directory(), e.getMessage()));
    }
  }

  public LocalClusterLayout plan() {
    return plan;
  }

  /** Starts all processes and waits until the cluster is ready, with progress messages. */
  public void start(Duration limit, Consumer<String> progress) {
    start(Map.of(), limit, progress);
  }

  /** The same, with further keys of the cluster's configuration. */
  public void start(Map<String, String> settings, Duration limit, Consumer<String> progress) {
    startManagers(progress);
    startNodes(settings, progress);
    awaitSteady(limit, progress);
    makeApplication(progress);
  }

  void startManagers(Consumer<String> progress) {
    progress.accept("starting %d managers".formatted(plan.managers().size()));
    processes.startManagers();
  }

  void startNodes(Map<String, String> settings, Consumer<String> progress) {
    var _ =
        await("the managers to elect a leader", MANAGERS_UP, status -> leader(status).isPresent());
    progress.accept("creating cluster " + plan.cluster());
    create(settings);
    int nodes = plan.nodes().size();
    progress.accept(
        nodes == 1
            ? "starting a node with its agent"
            : "starting %d nodes with their agents".formatted(nodes));
    processes.startAgents();
  }

  void makeApplication(Consumer<String> progress) {
    progress.accept("creating role and database " + LocalClusterLayout.APPLICATION);
    server(primary()).makeApplication();
  }

  /** Waits until all nodes are ready and the intended durability rule is active. */
  public ClusterStatus awaitSteady(Duration limit, Consumer<String> progress) {
    ClusterReadinessCheck steadiness =
        new ClusterReadinessCheck(plan.nodes().size(), plan.isAsync());
    List<String> said = new ArrayList<>();
    StatusResponse status =
        await(
            "all nodes to stream",
            limit,
            now -> {
              List<String> missing = steadiness.missing(now.getClustersList());
              if (!missing.isEmpty() && !said.contains(missing.toString())) {
                said.add(missing.toString());
                progress.accept("waiting: " + String.join(", ", missing));
              }
              return missing.isEmpty();
            });
    return status.getClusters(0);
  }

  /**
   * Waits until the managers' answer meets the condition. Fails at once if a process ends by
   * itself.
   */
  public StatusResponse await(String what, Duration limit, Predicate<StatusResponse> preferred) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (deadline - System.nanoTime() > 0) {
      Optional<StatusResponse> status = status();
      if (status.filter(preferred).isPresent()) {
        return status.get();
      }
      processes.requireNoneEnded();
      pause();
    }
    throw new CommandFailure(
        Exit.FAILED,
        "gave up after waiting %d s for %s; the logs are in %s"
            .formatted(limit.toSeconds(), what, plan.directory()));
  }

  private static void pause() {
    try {
      Thread.sleep(POLL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(Exit.FAILED, "interrupted");
    }
  }

  /** Returns the current state as any manager knows it; empty while none answers. */
  public Optional<StatusResponse> status() {
    StatusRequest everything = StatusRequest.getDefaultInstance();
    try {
      return Optional.of(ask(operator -> operator.status(everything)));
    } catch (CommandFailure e) {
      return Optional.empty();
    }
  }

  /** Explains the last change of primary. */
  public ExplainResponse explain() {
    ExplainRequest last = ExplainRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return ask(operator -> operator.explain(last));
  }

  public HistoryResponse history() {
    HistoryRequest whole = HistoryRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return ask(operator -> operator.history(whole));
  }

  /** Does what {@code primacy resume} does; returns how many failovers had been counted. */
  public int resumeFailovers() {
    ResumeRequest request = ResumeRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return ask(operator -> operator.resume(request)).getCounted();
  }

  /** Does what {@code primacy reinit} does. */
  public void reinit(NodeId node) {
    ReinitNodeRequest request =
        ReinitNodeRequest.newBuilder()
            .setCluster(plan.cluster().name())
            .setNode(node.name())
            .build();
    var _ = ask(operator -> operator.reinitNode(request));
  }

  /** Returns the current primary. */
  public NodeId primary() {
    return status()
        .flatMap(s -> s.getClustersList().stream().findFirst())
        .map(ClusterStatus::getPrimary)
        .filter(name -> !name.isEmpty())
        .map(NodeId::new)
        .orElseThrow(() -> new CommandFailure(Exit.FAILED, "the cluster has no primary"));
  }

  public static Optional<ManagerId> leader(StatusResponse status) {
    return status.getManagersList().stream()
        .filter(manager -> manager.getRole() == ManagerRole.MANAGER_ROLE_LEADER)
        .map(ManagerStatus::getId)
        .map(ManagerId::new)
        .findFirst();
  }

  public NodePostgres server(NodeId node) {
    return processes.server(node);
  }

  /** Waits until all managers answer and have applied about as much of the log as the leader. */
  public void awaitManagers(Duration limit) {
    var _ =
        await(
            "all managers to have caught up",
            limit,
            status -> {
              List<Long> applied =
                  status.getManagersList().stream().map(ManagerStatus::getApplied).toList();
              return leader(status).isPresent()
                  && applied.stream().noneMatch(a -> a + CAUGHT_UP < Collections.max(applied));
            });
  }

  /** Waits until a running manager says that it is the leader; false if that takes too long. */
  public boolean awaitLeader(Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (deadline - System.nanoTime() > 0) {
      boolean leads =
          plan.managers().stream()
              .filter(m -> processes.manager(m.id()).isAlive())
              .anyMatch(this::leads);
      if (leads) {
        return true;
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    return false;
  }

  /** Returns the number of the host on which a node runs, and the manager beside it. */
  public int host(NodeId node) {
    return plan.nodes().stream().map(PlannedNode::id).toList().indexOf(node);
  }

  /** Returns the manager on the same host as the node, if there is one. */
  public Optional<ManagerId> managerBeside(NodeId node) {
    return plan.managers().stream().skip(host(node)).map(PlannedManager::id).findFirst();
  }

  public void startManager(ManagerId id) {
    processes.manager(id).start();
  }

  public void killManager(ManagerId id) {
    processes.manager(id).kill();
  }

  public FrozenProcesses freezeManager(ManagerId id) {
    return FrozenProcesses.of(processes.manager(id).handle().stream().toList());
  }

  /** Kills the agent and all processes of its server, as if the host had crashed. */
  public void killHost(NodeId node) {
    List<ProcessHandle> server = server(node).processes();
    processes.agent(node).kill();
    server.forEach(ProcessHandle::destroyForcibly);
  }

  /** Freezes the agent and all processes of its server, until the result is closed. */
  public FrozenProcesses freezeHost(NodeId node) {
    List<ProcessHandle> all = new ArrayList<>(processes.agent(node).handle().stream().toList());
    all.addAll(server(node).processes());
    return FrozenProcesses.of(all);
  }

  /** Freezes only the PostgreSQL server. */
  public FrozenProcesses freezeServer(NodeId node) {
    return FrozenProcesses.of(server(node).processes());
  }

  /** Freezes only the agent. */
  public FrozenProcesses freezeAgent(NodeId node) {
    return FrozenProcesses.of(processes.agent(node).handle().stream().toList());
  }

  /** Returns what would prevent a switchover, and what it would cost. */
  public SwitchoverResponse wouldSwitchover(NodeId to) {
    SwitchoverRequest request = switchoverTo(to).setDryRun(true).build();
    return ask(operator -> operator.switchover(request));
  }

  /**
   * Orders a switchover, and does not wait for its end. Before that, it waits only for conditions
   * that pass by themselves: a new standby may have much WAL to replay, and a new leader may not
   * have heard from every agent yet.
   */
  public void switchover(NodeId to) {
    long deadline = System.nanoTime() + READY.toNanos();
    SwitchoverResponse response = requestSwitchover(to);
    while (isTransientRefusal(response) && deadline - System.nanoTime() > 0) {
      pause();
      response = requestSwitchover(to);
    }
    if (response.getOperation() == 0) {
      throw new CommandFailure(
          Exit.FAILED, "no switchover to %s: %s".formatted(to, response.getFindingsList()));
    }
  }

  private static boolean isTransientRefusal(SwitchoverResponse refused) {
    List<SwitchoverFinding> failed =
        refused.getFindingsList().stream().filter(finding -> !finding.getPassed()).toList();
    return !failed.isEmpty()
        && failed.stream().allMatch(finding -> COMING.contains(finding.getCheck()));
  }

  private static ConfigurationSetting setting(String key, Object value) {
    return ConfigurationSetting.newBuilder().setKey(key).addValues(value.toString()).build();
  }

  private void create(Map<String, String> settings) {
    CreateClusterRequest.Builder request =
        CreateClusterRequest.newBuilder()
            .setCluster(plan.cluster().name())
            .addSettings(setting(ConfigurationKeys.MAX_IN_A_ROW, plan.maxFailovers()));
    settings.forEach((key, value) -> request.addSettings(setting(key, value)));
    if (plan.isAsync()) {
      request
          .addSettings(setting(ConfigurationKeys.STANDBYS, 0))
          .addSettings(setting(ConfigurationKeys.MAX_DATA_LOSS, MOST_LOST_BYTES));
    }
    try (ManagerClient patient =
        new ManagerClient(plan.managerAddresses(), LEADER_AGREED, plan.certificate())) {
      patient.change(operator -> operator.createCluster(request.build()));
    }
  }

  /** Whether this manager says that it is the leader; false while it does not answer. */
  private boolean leads(PlannedManager manager) {
    try (ManagerClient one =
        new ManagerClient(List.of(manager.api()), ANSWER, plan.certificate())) {
      return one
          .query(operator -> operator.status(StatusRequest.getDefaultInstance()))
          .getManagersList()
          .stream()
          .filter(m -> m.getId().equals(manager.id().name()))
          .anyMatch(m -> m.getRole() == ManagerRole.MANAGER_ROLE_LEADER);
    } catch (CommandFailure e) {
      return false;
    }
  }

  private SwitchoverRequest.Builder switchoverTo(NodeId to) {
    return SwitchoverRequest.newBuilder()
        .setCluster(plan.cluster().name())
        .setTo(to.name())
        .setRequestedBy("local cluster");
  }

  private SwitchoverResponse requestSwitchover(NodeId to) {
    SwitchoverRequest request = switchoverTo(to).build();
    try (ManagerClient patient =
        new ManagerClient(plan.managerAddresses(), LEADER_AGREED, plan.certificate())) {
      return patient.change(operator -> operator.switchover(request));
    }
  }

  private synchronized <T> T ask(Function<OperatorServiceBlockingStub, T> question) {
    if (managers == null) {
      managers = new ManagerClient(plan.managerAddresses(), ANSWER, plan.certificate());
    }
    return managers.leader(question);
  }

  /** Returns the process of a node's agent; empty if it does not run. */
  public Optional<ProcessHandle> agent(NodeId node) {
    return processes.agent(node).handle();
  }

  public void startAgent(NodeId node) {
    processes.agent(node).start();
  }

  public void killAgent(NodeId node) {
    processes.agent(node).kill();
  }

  /** Returns the process IDs of the running managers. */
  public List<Long> managerPids() {
    return pids(processes.managers());
  }

  /** Returns the process IDs of the running agents. */
  public List<Long> agentPids() {
    return pids(processes.agents());
  }

  private static List<Long> pids(List<RestartableProcess> children) {
    return children.stream()
        .flatMap(child -> child.handle().map(ProcessHandle::pid).stream())
        .toList();
  }

  LocalClusterProcesses processes() {
    return processes;
  }

  /** Returns the connection string with which an application reaches the primary. */
  public ConnectionString connectionString() {
    try {
      return new ConnectionString(
          plan.nodes().stream().map(PlannedNode::postgres).toList(),
          LocalClusterLayout.APPLICATION,
          LocalClusterLayout.APPLICATION,
          Files.readString(plan.secret(LocalClusterLayout.APPLICATION)).strip());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Stops all processes, including PostgreSQL. The files stay. */
  @Override
  public void close() {
    processes.stop();
    synchronized (this) {
      if (managers != null) {
        managers.close();
        managers = null;
      }
    }
    ports.close();
  }

  /** Removes all files, including logs. Call it after all processes have ended. */
  public void removeFiles() {
    try {
      PlaygroundCleaner.remove(plan.directory());
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED, "cannot remove all of %s: %s".formatted(plan.directory(), e.getMessage()));
    }
  }
}
