package dev.primacy.benchmarks.patroni;

import com.google.gson.JsonObject;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.benchmarks.fixtures.PoolerProcesses;
import dev.primacy.benchmarks.load.PooledCluster;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.FailoverCluster;
import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.LoopDisks;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A cluster under Patroni and etcd, on the same simulated hosts as one under Primacy. */
public final class PatroniCluster implements FailoverCluster, PooledCluster {

  /** The faults that {@link #inject} can cause. */
  public static final List<FaultScenario> SCENARIOS =
      Stream.concat(
              Stream.of(FaultScenario.CRASH, FaultScenario.POWER_LOST, FaultScenario.SWITCHOVER),
              Stream.of(FaultScenario.values()).filter(each -> each.outage().isPresent()))
          .toList();

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final int HAPROXY_PORT = 5000;
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final PatroniProgram patroni;
  private final LocalClusterLayout.Spec spec;
  private final HostNetworkNamespaces networks;
  private final LoopDisks disks;
  private final String buffers;
  private final PoolerProcesses pooler = new PoolerProcesses();
  private final List<PatroniHost> hosts;
  private final String password = UUID.randomUUID().toString();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Creates the hosts, but starts nothing on them. */
  public PatroniCluster(
      PatroniProgram patroni, LocalClusterLayout.Spec spec, LoopDisks disks, String buffers) {
    this.patroni = patroni;
    this.disks = disks;
    this.buffers = buffers;
    this.spec = spec;
    this.networks = HostNetworkNamespaces.make(spec.nodes());
    this.hosts =
        IntStream.range(0, spec.nodes())
            .mapToObj(number -> new PatroniHost(patroni, spec, networks, number, http))
            .toList();
  }

  /** Starts all processes, and creates the application's role and database. */
  public void start(Duration limit) throws IOException, SQLException {
    for (PatroniHost host : hosts) {
      host.configure(hosts, password, disks, buffers);
    }
    String directory = spec.directory().toString();
    SetupCommand.require(List.of("chmod", "700", directory), "");
    SetupCommand.require(List.of("chown", "-R", spec.user().name(), directory), "");
    hosts.forEach(host -> disks.flush(host.number()));
    hosts.forEach(PatroniHost::startEtcd);
    var _ = await("etcd to elect a leader", limit, this::etcdLeader);
    hosts.forEach(PatroniHost::startPatroni);
    awaitSteady(limit);
    String url = "jdbc:postgresql://%s/postgres".formatted(withRole("primary").postgres());
    try (Connection connection = DriverManager.getConnection(url, PatroniHost.SUPERUSER, password);
        Statement statement = connection.createStatement()) {
      String name = LocalClusterLayout.APPLICATION;
      statement.execute("create role %s login password '%s'".formatted(name, password));
      statement.execute("create database %s owner %s".formatted(name, name));
      statement.execute(
          "create user %s superuser password '%s'".formatted(ADMINISTRATOR, password));
    }
  }

  @Override
  public void startWithPooler(Duration limit) throws IOException, SQLException {
    start(limit);
    startHaproxy();
    Files.writeString(
        spec.directory().resolve("databases.ini"),
        "app = host=127.0.0.1 port=%d\n".formatted(HAPROXY_PORT));
    pooler.startPgBouncer(spec.directory(), spec.user(), password, false);
  }

  /** The health checks and timeouts are those of the example in Patroni's source tree. */
  private void startHaproxy() throws IOException {
    Path settings =
        Files.writeString(
            spec.directory().resolve("haproxy.cfg"),
            """
            global
              maxconn 100
            listen primary
              mode tcp
              retries 2
              timeout client 30m
              timeout connect 4s
              timeout server 30m
              timeout check 5s
              bind 127.0.0.1:%d
              option httpchk
              http-check expect status 200
              default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
              %s
            """
                .formatted(
                    HAPROXY_PORT,
                    hosts.stream()
                        .map(PatroniHost::formatHaproxyLine)
                        .collect(Collectors.joining("\n  "))));
    pooler.launch(
        spec.user(),
        Map.of(),
        spec.directory().resolve("haproxy.log"),
        PatroniProgram.require("haproxy").toString(),
        "-db",
        "-f",
        settings.toString());
  }

  @Override
  public FailoverCluster failoverCluster() {
    return this;
  }

  @Override
  public LoopDisks disks() {
    return disks;
  }

  @Override
  public HostNetworkNamespaces networks() {
    return networks;
  }

  /** Also prewarms rebooted standbys, as Primacy's agents do by themselves. */
  @Override
  public void prepareTrial(Duration limit) {
    arrange(FaultScenario.SWITCHOVER, limit);
    hosts.forEach(this::prewarm);
  }

  @Override
  public ConnectionString connectionString() {
    return new ConnectionString(
        hosts.stream().map(PatroniHost::postgres).toList(),
        LocalClusterLayout.APPLICATION,
        LocalClusterLayout.APPLICATION,
        password);
  }

  /** Keeps etcd's leader away from the primary, as the managers' leader is under Primacy. */
  @Override
  public void arrange(FaultScenario scenario, Duration limit) {
    awaitSteady(limit);
    // Patroni does not flush its configuration files. In a real cluster, they are old enough to be
    // on disk.
    hosts.forEach(host -> disks.flush(host.number()));
    PatroniHost primary = withRole("primary");
    if (primary.leadsEtcd()) {
      primary.transferEtcdLeadership(withRole("replica"));
      awaitSteady(limit);
    }
  }

  @Override
  public Repair inject(FaultScenario scenario) {
    PatroniHost primary = withRole("primary");
    return switch (scenario) {
      case CRASH -> {
        primary.crashServer();
        yield () -> {};
      }
      case POWER_LOST -> cutPower(primary.number());
      case SWITCHOVER -> {
        primary.switchover(withRole(synchronousRole()));
        yield () -> {};
      }
      default -> scenario.outage().orElseThrow().fault().inject(networks, primary.number())::close;
    };
  }

  /** Patroni does not prewarm, so this does what a careful DBA would do before the command. */
  @Override
  public Repair switchOver() {
    PatroniHost target = withRole(synchronousRole());
    prewarm(target);
    withRole("primary").switchover(target);
    return () -> {};
  }

  private void prewarm(PatroniHost target) {
    String url =
        "jdbc:postgresql://%s/%s".formatted(target.postgres(), LocalClusterLayout.APPLICATION);
    try (Connection connection = DriverManager.getConnection(url, ADMINISTRATOR, password);
        Statement statement = connection.createStatement()) {
      statement.execute(PREWARM);
    } catch (SQLException e) {
      throw new CommandFailure(
          Exit.FAILED, "cannot prewarm %s: %s".formatted(target.name(), e.getMessage()));
    }
  }

  @Override
  public Repair cutPower(int number) {
    PatroniHost host = hosts.get(number);
    HostNetworkNamespaces.Cut cut =
        networks.cut(host.number(), HostNetworkNamespaces.Direction.BOTH);
    host.kill();
    networks.killProcesses(number);
    disks.cutPower(number);
    return () -> {
      cut.close();
      host.startEtcd();
      var _ = await("etcd to start", LIMIT, host::etcd);
      host.startPatroni();
    };
  }

  @Override
  public void awaitSteady(Duration limit) {
    var _ =
        await(
            "all of Patroni's nodes to stream",
            limit,
            () ->
                statusOfPrimary()
                    .filter(status -> streaming(status) == hosts.size() - 1)
                    .filter(_ -> hasSynchronousStandbys())
                    .filter(_ -> hosts.stream().allMatch(host -> host.etcd().isPresent())));
  }

  private String synchronousRole() {
    return patroni.hasQuorumMode() ? "quorum" : "synchronous";
  }

  private boolean hasSynchronousStandbys() {
    return patroni.hasQuorumMode()
        ? hosts.stream().filter(host -> host.check("quorum").isPresent()).count()
            == hosts.size() - 1
        : find("synchronous").isPresent() && find("asynchronous").isPresent();
  }

  private static long streaming(JsonObject primary) {
    return Stream.ofNullable(primary.getAsJsonArray("replication"))
        .flatMap(standbys -> standbys.asList().stream())
        .filter(standby -> standby.getAsJsonObject().get("state").getAsString().equals("streaming"))
        .count();
  }

  private Optional<JsonObject> statusOfPrimary() {
    return hosts.stream().flatMap(host -> host.check("primary").stream()).findFirst();
  }

  private Optional<PatroniHost> find(String role) {
    return hosts.stream().filter(host -> host.check(role).isPresent()).findFirst();
  }

  private PatroniHost withRole(String role) {
    return await("a node of Patroni to be " + role, LIMIT, () -> find(role));
  }

  private Optional<PatroniHost> etcdLeader() {
    return hosts.stream().filter(PatroniHost::leadsEtcd).findFirst();
  }

  /** Returns the primary's timeline. */
  @Override
  public long epoch() {
    return await("Patroni's primary", LIMIT, this::statusOfPrimary).get("timeline").getAsLong();
  }

  @Override
  public Optional<OperationRecord> lastOperation() {
    return Optional.empty();
  }

  private <T> T await(String what, Duration limit, Supplier<Optional<T>> question) {
    return poll(limit, question)
        .orElseThrow(() ->
            new CommandFailure(
                Exit.FAILED,
                "timed out after waiting %d s for %s; the logs are in %s"
                    .formatted(limit.toSeconds(), what, spec.directory())));
  }

  private static <T> Optional<T> poll(Duration limit, Supplier<Optional<T>> question) {
    Deadline deadline = Deadline.after(limit);
    Optional<T> answer = question.get();
    while (answer.isEmpty() && !deadline.hasPassed()) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      answer = question.get();
    }
    return answer;
  }

  /** Stops all processes. The files stay. It may be called twice. */
  @Override
  public synchronized void close() {
    disks.release();
    pooler.close();
    hosts.forEach(PatroniHost::stop);
    networks.close();
    disks.remove();
    http.shutdownNow();
  }
}
