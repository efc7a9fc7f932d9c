package dev.primacy.agent.local;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.ClientProbeResult.State;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.ActivityInspector;
import dev.primacy.monitor.InventoryScan;
import dev.primacy.monitor.RecentInventory;
import dev.primacy.monitor.client.ClientProbe;
import dev.primacy.monitor.speed.StorageWaits;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests what the agent finds out about the clients of a real server. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class ClientProbeIT {

  private TestCluster cluster;
  private TestServer a;
  private LocalFacts facts;
  private ClientProbe probe;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    facts = a.facts();
    probe =
        new ClientProbe(
            a.local::settings, a.local.gate(), a.local::describeTopLockHolder, () -> {});
    awaitResult(State.SUCCEEDED, "");
  }

  @AfterEach
  void end() throws IOException {
    probe.close();
    cluster.close();
  }

  private void awaitResult(State state, String error) {
    await()
        .untilAsserted(() -> {
          probe.request();
          ClientProbeResult found =
              probe.observe(facts, new Goal.Paused(Goal.Paused.Serving.WRITES));
          assertThat(found.state()).as(found.error()).isEqualTo(state);
          assertThat(found.error()).contains(error);
        });
  }

  @Test
  void tellsAFaultOfTheHostFromOneThatWouldMove() throws Exception {
    String role = "alter role " + a.config.replication().user();
    try (SuperuserSession kept = a.session()) {
      kept.execute("alter database primacy connection limit 0");
      awaitResult(State.FAILED, "too many connections");
      kept.execute("alter database primacy connection limit -1 allow_connections false");
      awaitResult(State.LOCKED_OUT, "not currently accepting connections");
      kept.execute("alter database primacy allow_connections true");
      kept.execute(role + " nologin");
      awaitResult(State.LOCKED_OUT, "not permitted to log in");
      kept.execute(role + " login");
      kept.execute("alter role all set default_transaction_read_only = on");
      awaitResult(State.FAILED, "default_transaction_read_only");
      kept.execute("alter system set session_preload_libraries = uninstalled");
      kept.execute("select pg_reload_conf()");
      awaitResult(State.HOST_FAULT, "uninstalled");
    }
  }

  @Test
  void failsWhenOrdinaryRolesGetNoMoreConnections() throws Exception {
    // From version 16 on, the probe's own role could still get in.
    String key =
        a.config.directory().readMajorVersion() >= 16
            ? "reserved_connections"
            : "superuser_reserved_connections";
    a.execute(
        "alter system set %s = %d"
            .formatted(key, Integer.parseInt(a.sql("show max_connections")) - 4));
    Files.deleteIfExists(a.config.dataDir().resolve("standby.signal"));
    a.restartByHand();
    facts = a.facts();

    try (var _ = a.session();
        var _ = a.session();
        var _ = a.session();
        var _ = a.session()) {
      awaitResult(State.FAILED, "remaining connection slots are reserved");
    }
  }

  /** The addresses from 127.0.0.2 on stand for other hosts. */
  @Test
  void onlyAnApplicationOnAnotherHostCountsAsAdmitted() throws Exception {
    AgentReport first = buildReport();
    assertThat(addResult(first).failedAt()).as("a new agent").contains(first.asked());
    assertThat(addResult(buildReport()).failedAt()).contains(first.asked());

    a.execute(
        "create role shop login password 'x'",
        "create role exporter login password 'x' in role pg_monitor",
        "create role admin login superuser password 'x'",
        "create role cdc login replication password 'x'");
    try (var _ = connect("shop", "127.0.0.9")) {
      MonoTime between = new MonoTime(System.nanoTime());
      try (var _ = connect("shop", "127.0.0.1");
          var _ = connect("shop", "127.0.0.2");
          var _ = connect("exporter", "127.0.0.9");
          var _ = connect("admin", "127.0.0.9");
          var _ = connect("cdc", "127.0.0.9")) {
        MonoTime found = await().until(this::findLastLogin, Optional::isPresent).orElseThrow();
        assertThat(found.isBefore(between)).as("only the first session counts").isTrue();
      }

      await()
          .until(() -> {
            connect("shop", "127.0.0.9").close();
            return findLastLogin().filter(between::isBefore).isPresent();
          });
    }
  }

  private Connection connect(String role, String from) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://%s/postgres?localSocketAddress=%s".formatted(a.address(), from),
        role,
        "x");
  }

  private Optional<MonoTime> findLastLogin() {
    probe.onConfirmation(
        ReportsReceived.newBuilder()
            .setWatchLogins(true)
            .putClientAddresses("b", "127.0.0.2:5432")
            .build());
    return addResult(buildReport()).admittedAt();
  }

  private ClientProbeResult addResult(AgentReport report) {
    return probe.addResult(report).facts().condition().clientProbe();
  }

  private AgentReport buildReport() {
    AgentReport given = ClusterBuilder.aCluster().withPrimary("a").observationsByNode().report("a");
    return new AgentReport(
        given.node(),
        given.settings(),
        given.incarnation(),
        given.memory(),
        facts,
        new MonoTime(System.nanoTime()));
  }

  @Test
  void anAddressThatRefusesIsOnlyAFaultOfThePort() throws Exception {
    Path file = a.config.dataDir().resolve("postmaster.pid");
    List<String> lines = new ArrayList<>(Files.readAllLines(file));
    lines.set(5, "127.9.9.9"); // the first address of listen_addresses
    Files.write(file, lines, StandardOpenOption.WRITE); // the postmaster ends if it is empty

    awaitResult(State.PORT_FAULT, "127.9.9.9");
  }

  @Test
  void namesTheSessionThatHasFilledTheLockTable() throws Exception {
    try (SuperuserSession client = a.session()) {
      int pid = client.queryOne("select pg_backend_pid()", row -> row.getInt(1));
      await()
          .untilAsserted(() -> {
            // Each failed statement frees its own locks, which may be enough for one login.
            assertThatThrownBy(() ->
                    client.execute("select pg_advisory_lock(i) from generate_series(1, 100000) i"))
                .isInstanceOf(SQLException.class);
            probe.request();
            ClientProbeResult found =
                probe.observe(a.facts(), new Goal.Paused(Goal.Paused.Serving.WRITES));
            assertThat(found.state()).as(found.error()).isEqualTo(State.FAILED);
            assertThat(found.error())
                .contains("out of shared memory", a.config.admin().user(), "kill " + pid);
          });
    }
    awaitResult(State.SUCCEEDED, "");
  }

  @Test
  void quotesAPostmasterThatCannotFork() throws Exception {
    run("prlimit", "--pid", String.valueOf(a.postmaster()), "--nproc=1:");

    awaitResult(State.HOST_FAULT, "could not fork new process");
  }

  @Test
  @Tag("nightly")
  void aStoppedPostmasterIsAFaultOfThePort() throws Exception {
    Libc.kill(a.postmaster(), Libc.SIGSTOP);
    try {
      awaitResult(State.PORT_FAULT, "does not answer a new connection");
    } finally {
      Libc.kill(a.postmaster(), Libc.SIGCONT);
    }
    awaitResult(State.SUCCEEDED, "");
  }

  @Test
  @Tag("nightly")
  void aLockOnACatalogIsNoFaultOfTheHost() throws Exception {
    try (SuperuserSession kept = a.session()) {
      kept.execute("begin; lock pg_db_role_setting");
      awaitResult(State.FAILED, "the login has not ended");
    }
    awaitResult(State.SUCCEEDED, "");
  }

  @Test
  void seesAClientThatHangsWhileItOpensAFile() throws Exception {
    Path pipe = cluster.root().resolve("pipe");
    run("mkfifo", pipe.toString());
    try (StorageWaits waits = new StorageWaits(a.config);
        SuperuserSession client = a.session()) {
      client.execute("set application_name = shop");
      client.connection().setNetworkTimeout(Runnable::run, 100);
      assertThatThrownBy(() -> client.execute("select pg_read_file('" + pipe + "')"))
          .isInstanceOf(SQLException.class);
      await().until(() -> waits.observe(true).toSeconds() >= 1);

      Files.writeString(pipe, "");
      await().until(() -> waits.observe(true).isZero());
    }
  }

  @Test
  void aSlowPrimaryNamesWhatASwitchoverWouldAskAbout() throws Exception {
    a.execute("create unlogged table public.carts as select 1");
    var costs =
        new HandoverCosts(
            new ActivityInspector(
                a.config, new RecentInventory(InventoryScan.createScanner(a.config), () -> {})));
    try (SuperuserSession backup = a.session()) {
      backup.execute("set application_name = 'pgBackRest [backup]'");

      await()
          .untilAsserted(() ->
              assertThat(costs.list(true))
                  .contains("a running backup")
                  .anyMatch(cost -> cost.contains("carts")));
    }
    a.execute("drop table public.carts");
    await().until(() -> costs.list(true).isEmpty());
  }

  private static void run(String... command) {
    assertThat(ProgramRunner.run(List.of(command), "", TestServer.WAIT_TIMEOUT).failure())
        .isEmpty();
  }
}
