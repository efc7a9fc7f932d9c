package dev.primacy.localcluster;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.OperatorServiceGrpc.OperatorServiceBlockingStub;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.operatorclient.Waits;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Three managers and some PostgreSQL nodes with their agents, as processes of this host. The tests
 * extend it with faults.
 */
public class LocalCluster implements AutoCloseable {

  // The failover.max_data_loss of an asynchronous cluster is large. After a bulk load, the primary
  // may have written much WAL that no manager has seen: see ADR 0016.
  private static final long MAX_LOST_BYTES = 1L << 30;
  private static final Duration SLOW_ANSWER_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LEADER_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  // The log may grow by a few entries between two queries.
  private static final long CAUGHT_UP = 5;

  private static final Duration MANAGER_START_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(1);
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

  /**
   * Describes a cluster without writing or starting anything.
   *
   * @param jvmOptions returns further JVM options for a process, from its role and its directory
   */
  protected LocalCluster(
      LocalClusterLayout.Spec spec,
      Optional<HostPlacement> placement,
      BiFunction<String, Path, String> jvmOptions) {
    this.plan = LocalClusterLayout.of(spec, placement.orElseGet(() -> Ports.ofThisHost(ports)));
    this.processes =
        new LocalClusterProcesses(
            plan, StagedProgram.launcherPath(plan.programDirectory()), jvmOptions);
  }

  /** Writes all files of a playground, but starts no process. */
  static LocalCluster prepare(LocalClusterLayout.Spec spec, CertificateIssuer issuer) {
    LocalCluster cluster = new LocalCluster(spec, Optional.empty(), (_, _) -> "");
    cluster.writeFiles((directory, hosts) -> {
      // For the example applications, and for a pooler adapter.
      hosts.put(new CertificateHolder(CertificateRole.CLIENT, "local"), List.of());
      issuer.issueAll(directory, hosts);
    });
    return cluster;
  }

  /** Writes all files, or leaves none. */
  protected final void writeFiles(CertificateIssuer issuer) {
    try {
      write(issuer);
    } catch (CommandFailure e) {
      removeFiles();
      throw e;
    }
  }

  private void write(CertificateIssuer issuer) {
    try {
      LocalClusterConfigurationFiles files = new LocalClusterConfigurationFiles(plan);
      files.write();
      StagedProgram.copyTo(Files.createDirectories(plan.programDirectory()));
      if (plan.hasTls()) {
        issuer.issueAll(plan.tlsDirectory(), plan.listCertificates());
      }
      files.transferOwnership();
      processes.requireUsable();
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED, "cannot use %s: %s".formatted(plan.directory(), e.getMessage()));
    }
  }

  public LocalClusterLayout plan() {
    return plan;
  }

  protected final void startManagers(Consumer<String> progress) {
    progress.accept("starting %d managers".formatted(plan.managers().size()));
    processes.startManagers();
  }

  protected final void startNodes(Map<String, String> settings, Consumer<String> progress) {
    var _ =
        await(
            "the managers to elect a leader",
            MANAGER_START_TIMEOUT,
            status -> findLeader(status).isPresent());
    create(settings);
    int nodes = plan.nodes().size();
    progress.accept(
        nodes == 1
            ? "starting a PostgreSQL node"
            : "starting %d PostgreSQL nodes: one creates the database, and each standby copies it"
                .formatted(nodes));
    processes.startAgents();
  }

  protected final void createApplicationDatabase() {
    server(findPrimary()).createApplicationDatabase();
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
              List<String> missing = steadiness.listUnmetConditions(now.getClustersList());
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
      Optional<StatusResponse> status = fetchStatus();
      if (status.filter(preferred).isPresent()) {
        return status.get();
      }
      processes.requireNoneEnded();
      Waits.sleep(POLL_INTERVAL);
    }
    throw new CommandFailure(
        Exit.FAILED,
        "timed out after waiting %d s for %s; the logs are in %s"
            .formatted(limit.toSeconds(), what, plan.directory()));
  }

  /** Returns the current state as any manager knows it; empty while none answers. */
  public Optional<StatusResponse> fetchStatus() {
    StatusRequest everything = StatusRequest.getDefaultInstance();
    try {
      return Optional.of(queryManagers(operator -> operator.status(everything)));
    } catch (CommandFailure e) {
      return Optional.empty();
    }
  }

  public HistoryResponse fetchHistory() {
    HistoryRequest whole = HistoryRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return queryManagers(operator -> operator.history(whole));
  }

  /** Returns the current primary. */
  public NodeId findPrimary() {
    return fetchStatus()
        .flatMap(s -> s.getClustersList().stream().findFirst())
        .map(ClusterStatus::getPrimary)
        .filter(name -> !name.isEmpty())
        .map(NodeId::new)
        .orElseThrow(() -> new CommandFailure(Exit.FAILED, "the cluster has no primary"));
  }

  public static Optional<ManagerId> findLeader(StatusResponse status) {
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
              return findLeader(status).isPresent()
                  && applied.stream().noneMatch(a -> a + CAUGHT_UP < Collections.max(applied));
            });
  }

  /** Freezes the leader until another manager leads, and waits until all have caught up. */
  public void replaceLeader(ManagerId leader) {
    try (FrozenProcesses _ = freezeManager(leader)) {
      var _ =
          await(
              "another manager to become leader",
              LEADER_TIMEOUT,
              s -> findLeader(s).filter(now -> !now.equals(leader)).isPresent());
    }
    awaitManagers(MANAGER_START_TIMEOUT);
  }

  public FrozenProcesses freezeManager(ManagerId id) {
    return FrozenProcesses.of(processes.manager(id).findProcess().stream().toList());
  }

  /**
   * Orders a switchover, and does not wait for its end. Before that, it waits only for conditions
   * that pass by themselves: a new standby may have much WAL to replay, and a new leader may not
   * have heard from every agent yet.
   */
  public void startSwitchover(NodeId to) {
    long deadline = System.nanoTime() + READY_TIMEOUT.toNanos();
    SwitchoverRequest request = buildSwitchoverRequest(to).build();
    SwitchoverResponse response = sendChange(operator -> operator.switchover(request));
    while (isTransientRefusal(response) && deadline - System.nanoTime() > 0) {
      Waits.sleep(POLL_INTERVAL);
      response = sendChange(operator -> operator.switchover(request));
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

  private static ConfigurationSetting buildSetting(String key, Object value) {
    return ConfigurationSetting.newBuilder().setKey(key).addValues(value.toString()).build();
  }

  private void create(Map<String, String> settings) {
    CreateClusterRequest.Builder request =
        CreateClusterRequest.newBuilder()
            .setCluster(plan.cluster().name())
            .addSettings(
                buildSetting(ConfigurationKeys.FAILOVER_MAX_IN_A_ROW.name(), plan.maxFailovers()));
    settings.forEach((key, value) -> request.addSettings(buildSetting(key, value)));
    if (plan.isAsync()) {
      request
          .addSettings(buildSetting(ConfigurationKeys.SYNCHRONOUS_STANDBYS.name(), 0))
          .addSettings(
              buildSetting(ConfigurationKeys.FAILOVER_MAX_DATA_LOSS.name(), MAX_LOST_BYTES));
    }
    sendChange(operator -> operator.createCluster(request.build()));
  }

  protected final SwitchoverRequest.Builder buildSwitchoverRequest(NodeId to) {
    return SwitchoverRequest.newBuilder()
        .setCluster(plan.cluster().name())
        .setTo(to.name())
        .setRequestedBy("local cluster");
  }

  private <T> T sendChange(Function<OperatorServiceBlockingStub, T> request) {
    try (ManagerClient waitingClient =
        new ManagerClient(
            plan.managerAddresses(), LEADER_TIMEOUT, plan.openOperatorCertificate())) {
      return waitingClient.sendChange(request);
    }
  }

  protected final synchronized <T> T queryManagers(
      Function<OperatorServiceBlockingStub, T> question) {
    if (managers == null) {
      managers =
          new ManagerClient(
              plan.managerAddresses(), SLOW_ANSWER_TIMEOUT, plan.openOperatorCertificate());
    }
    return managers.queryLeader(question);
  }

  protected final LocalClusterProcesses processes() {
    return processes;
  }

  /** Returns the connection string with which an application reaches the primary. */
  public ConnectionString connectionString() {
    try {
      return new ConnectionString(
          plan.nodes().stream().map(PlannedNode::postgres).toList(),
          LocalClusterLayout.APPLICATION,
          LocalClusterLayout.APPLICATION,
          Files.readString(plan.secretFile(LocalClusterLayout.APPLICATION)).strip());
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
