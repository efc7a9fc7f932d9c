package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.OperationProblemKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.core.TestPorts;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.FrozenProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Clients work through a stock PgBouncer while the primary changes. {@code -Dswitchovers=200} makes
 * the first test longer.
 */
@Tag(RealCluster.SHARING)
class PgBouncerIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private static final Pattern PAUSE =
      Pattern.compile("the pause of the clients has ended after (\\d+) ms");

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path directory = cluster.plan().directory();
  private final Deque<AutoCloseable> started = new ArrayDeque<>();
  private int port;
  private OtherProgram bouncer;
  private Run.Started adapter;

  @BeforeEach
  void startPgBouncerAndItsAdapter() throws IOException, SQLException {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
    port = TestPorts.reserve();
    Files.writeString(
        directory.resolve("users"),
        "\"app\" \"%s\"%n".formatted(cluster.connectionString().password()));
    Files.writeString(
        directory.resolve("orders.ini"),
        "shop = dbname=app\nmy-blog = dbname=app\nsessions = dbname=app pool_mode=session\n");
    Files.writeString(
        directory.resolve("pgbouncer.ini"),
        OtherProgram.documented("ini").replace("/etc/pgbouncer/primacy", directory.toString())
            + """
            listen_addr = 127.0.0.1
            listen_port = %d
            unix_socket_dir = %s
            auth_type = plain
            auth_file = users
            ignore_startup_parameters = extra_float_digits
            """
                .formatted(port, directory));
    bouncer = startBouncer();
    adapter = startAdapter();
    await().atMost(RealCluster.SOON).until(() -> PAUSE.matcher(said()).find());
    try (Connection client = connect("shop")) {
      execute(client, "create table if not exists pooled (id int)");
    }
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable program : started.reversed()) {
      program.close();
    }
    var _ = CLUSTER.dismissPooler("PgBouncer", directory.resolve(".s.PGSQL." + port));
  }

  @Test
  void switchoversCauseNoErrorAtAnyClient() throws IOException {
    Files.writeString(
        directory.resolve("load.sql"),
        "begin;\ninsert into pooled values (:client_id);\n\\sleep 10 ms\ncommit;\n");
    List<OtherProgram> loads = List.of(pgbench("shop"), pgbench("my-blog"));
    int switchovers = Integer.getInteger("switchovers", 2);
    for (int i = 0; i < switchovers; i++) {
      long before = PAUSE.matcher(said()).results().count();
      cluster.startSwitchover(CLUSTER.testbed().standby(_ -> true));
      // Asking the managers again and again would lengthen the pause on a small machine.
      await()
          .atMost(RealCluster.SOON)
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> PAUSE.matcher(said()).results().count() > before);
      var _ = CLUSTER.awaitSteady();
      assertThat(CLUSTER.operation().getOutcome())
          .as(this::said)
          .isEqualTo(Outcome.OUTCOME_CONFIRMED);
    }
    for (OtherProgram load : loads) {
      // pgbench takes this signal for the end of its time.
      SetupCommand.require(List.of("kill", "-ALRM", "" + load.process().pid()), "");
      assertThat(load.awaitSuccess())
          .doesNotContain("error", "aborted")
          .containsPattern("actually processed: [1-9]");
    }
    List<Long> pauses =
        PAUSE
            .matcher(said())
            .results()
            .skip(1)
            .map(m -> Long.parseLong(m.group(1)))
            .sorted()
            .toList();
    assertThat(pauses).hasSize(switchovers);
    System.out.printf(
        "%d switchovers without an error; pause: median %d ms, longest %d ms%n",
        switchovers, pauses.get(switchovers / 2), pauses.getLast());
  }

  @Test
  @Tag("nightly")
  void aLongTransactionCancelsTheSwitchoverButASessionIsAnnouncedAndCut() throws SQLException {
    try (Connection slow = connect("shop");
        Connection session = connect("sessions")) {
      write(session);
      execute(slow, "begin");
      assertThat(switchOver().getProblem().getKind())
          .isEqualTo(OperationProblemKind.OPERATION_PROBLEM_KIND_POOLER_NOT_PAUSED);
      execute(slow, "commit");
      write(session);

      assertThat(cluster.wouldSwitchover(CLUSTER.testbed().standby(_ -> true)).getWarningsList())
          .anyMatch(warning -> warning.getMessage().contains("sessions is in session mode"));
      assertThat(switchOver().getOutcome()).isEqualTo(Outcome.OUTCOME_CONFIRMED);
      write(slow);
      assertThatThrownBy(() -> write(session)).isInstanceOf(SQLException.class);
    }
  }

  @Test
  void aFailoverEndsWhatWaitsForTheOldPrimaryAlsoAfterARestartOfPgBouncer()
      throws IOException, SQLException {
    bouncer.close();
    bouncer = startBouncer();
    try (Connection clinging = connect("shop")) {
      execute(clinging, "begin");
      try (FrozenProcesses _ = cluster.freezeHost(cluster.findPrimary())) {
        assertThatThrownBy(() -> write(clinging)).hasMessageStartingWith("FATAL");
        // Before 1.24, PgBouncer refuses new clients until the adapter has finished that cut.
        await()
            .atMost(RealCluster.SOON)
            .until(() -> said().split("PgBouncer leads to", -1).length > 2);
        try (Connection next = connect("shop")) {
          write(next);
        }
      }
    }
  }

  /** They end in this order when their host shuts down, perhaps with the primary. */
  @Test
  @Tag("nightly")
  void noSwitchoverWaitsForAnAdapterThatHasEndedAfterItsPgBouncer() throws IOException {
    var target = CLUSTER.testbed().standby(_ -> true);
    Files.writeString(directory.resolve("orders.ini"), "[users]\n", StandardOpenOption.APPEND);
    awaitRefusal();

    bouncer.close();
    adapter.close();

    assertThat(cluster.wouldSwitchover(target).getFindingsList())
        .noneMatch(f -> f.getCheck() == SwitchoverCheck.SWITCHOVER_CHECK_POOLERS_CAN_PAUSE);
  }

  @Test
  void aMistakeInTheFilePreventsTheSwitchoverAndHoldsNobody() throws IOException, SQLException {
    try (Connection client = connect("shop")) {
      Files.writeString(directory.resolve("orders.ini"), "[users]\n", StandardOpenOption.APPEND);
      awaitRefusal();
      write(client);
      assertThat(said()).contains("orders.ini:4");
    }
  }

  /** A PgBouncer that was in use before Primacy has such a line, with the right address. */
  @Test
  @Tag("nightly")
  void aLineThatOverridesTheFileIsReportedBeforeThePrimaryChanges()
      throws IOException, SQLException {
    Path main = directory.resolve("pgbouncer.ini");
    String good = Files.readString(main);
    String line = Files.readAllLines(directory.resolve("orders.ini")).getFirst();
    Files.writeString(main, good.replace("[pgbouncer]", line + "\n[pgbouncer]"));
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "check").out())
                .anyMatch(said ->
                    said.startsWith("problem") && said.contains("takes shop from " + main)));
    awaitGauge("primacy_poolers_in_trouble", 1);
    try (Connection client = connect("shop")) {
      awaitRefusal();
      write(client);
    }

    Files.writeString(main, good);
    awaitGauge("primacy_poolers_in_trouble", 0);
    assertThat(Run.of(cluster, "status").out()).anyMatch(said -> said.contains("an adapter runs"));
    awaitGauge("primacy_poolers", 1);
    adapter.kill();
    awaitGauge("primacy_poolers", 0);
    Run dismissal = CLUSTER.dismissPooler("PgBouncer", directory.resolve(".s.PGSQL." + port));
    assertThat(dismissal.exit()).as("the managers remember it: %s", dismissal.err()).isZero();
    adapter = startAdapter();
    await().atMost(RealCluster.SOON).until(() -> said().contains("PgBouncer leads to"));
    awaitGauge("primacy_poolers_in_trouble", 0);
  }

  @Test
  @Tag("nightly")
  void aPgBouncerWhoseTlsFailsIsReported() throws IOException {
    bouncer.close();
    Files.writeString(
        directory.resolve("pgbouncer.ini"),
        "server_tls_sslmode = require\n",
        StandardOpenOption.APPEND);
    bouncer = startBouncer();
    String psql = cluster.plan().binDir().resolve("psql").toString();
    kept(OtherProgram.start(cluster, psql, "postgresql://app@127.0.0.1:" + port + "/shop"));

    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "check").out())
                .anyMatch(
                    said -> said.startsWith("problem") && said.contains("clients of shop wait")));
  }

  @Test
  void checkFailsWhileThePoolerIsDrained() {
    try (PacketFilter _ = PacketFilter.drain(port)) {
      awaitGauge("primacy_poolers_in_trouble", 1);
      assertThat(Run.of(cluster, "check").out())
          .anyMatch(said -> said.startsWith("problem") && said.contains(":" + port));
      assertThat(String.join("", Run.of(cluster, "status", "--output", "json").out()))
          .contains("pooler_drained", "nft delete table inet primacy_drain");
    }
    awaitGauge("primacy_poolers_in_trouble", 0);
  }

  private void awaitRefusal() {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(
                    cluster.wouldSwitchover(CLUSTER.testbed().standby(_ -> true)).getFindingsList())
                .anyMatch(f -> f.getCheck() == SwitchoverCheck.SWITCHOVER_CHECK_POOLERS_CAN_PAUSE));
  }

  private void awaitGauge(String series, int value) {
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            ScrapedMetrics.of(cluster).managers().stream()
                .allMatch(page -> page.only(series) == value));
  }

  @Test
  @Tag("nightly")
  void noClientStaysPausedIfTheAdapterAndAllManagersEnd() throws SQLException {
    try (Connection slow = connect("shop")) {
      execute(slow, "begin");
      cluster.startSwitchover(CLUSTER.testbed().standby(_ -> true));
      bouncer.awaitOutput("PAUSE 'shop'");
      ClusterUnderTest.Repair managers =
          CLUSTER
              .testbed()
              .killManagers(cluster.plan().managers().stream().map(m -> m.id()).toList());
      adapter.kill();
      execute(slow, "commit");
      adapter = startAdapter("--hold", "4");
      write(slow);
      managers.apply();
    }
  }

  private OperationRecord switchOver() {
    long last = CLUSTER.operation().getId();
    cluster.startSwitchover(CLUSTER.testbed().standby(_ -> true));
    return await()
        .atMost(RealCluster.SOON)
        .until(
            CLUSTER::operation,
            o -> o.getId() > last && o.getOutcome() != Outcome.OUTCOME_UNDER_WAY);
  }

  private OtherProgram startBouncer() throws IOException {
    OtherProgram program =
        kept(OtherProgram.start(cluster, "pgbouncer", directory + "/pgbouncer.ini"));
    program.awaitOutput("process up");
    return program;
  }

  private Run.Started startAdapter(String... options) {
    String command =
        "pooler pgbouncer demo --socket %1$s/.s.PGSQL.%2$d --databases %1$s/orders.ini %3$s"
            .formatted(directory, port, String.join(" ", options));
    return kept(Run.start(cluster, command.split(" ")));
  }

  /** PgBouncer keeps named prepared statements in transaction mode by default from 1.24 on. */
  private OtherProgram pgbench(String database) throws IOException {
    boolean prepares =
        Pattern.compile("PgBouncer 1\\.(2[4-9]|[3-9]\\d)").matcher(bouncer.output()).find();
    String arguments =
        "-n -c 3 -R 60 -T 7200 -P 1 -f load.sql -M %s -h 127.0.0.1 -p %d -U app %s"
            .formatted(prepares ? "prepared" : "extended", port, database);
    OtherProgram load =
        kept(
            OtherProgram.start(
                cluster,
                cluster.plan().binDir().resolve("pgbench").toString(),
                arguments.split(" ")));
    load.awaitOutput("progress");
    return load;
  }

  private <T extends AutoCloseable> T kept(T program) {
    started.add(program);
    return program;
  }

  private String said() {
    return String.join("\n", adapter.saidOnError());
  }

  private Connection connect(String database) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:postgresql://127.0.0.1:%d/%s?socketTimeout=60&prepareThreshold=0"
            .formatted(port, database),
        "app",
        cluster.connectionString().password());
  }

  private static void write(Connection client) throws SQLException {
    execute(client, "insert into pooled values (0)");
  }

  private static void execute(Connection client, String sql) throws SQLException {
    try (Statement statement = client.createStatement()) {
      statement.execute(sql);
    }
  }
}
