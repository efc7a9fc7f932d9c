package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.primacy.certificates.PrivateCa;
import dev.primacy.client.TopologyClient;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.SetupCommand;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.metrics.Page;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.TlsDirectory;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster in which every connection needs a certificate. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TlsIT {

  private static final long MUCH_LOG = 200_000;
  private static final List<String> COMMANDS =
      List.of(
          "status", "status --output json", "explain", "history", "topology", "check", "managers");

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.withTls(3);

  /**
   * All certificates are replaced by those of another CA, without a restart. Those of managers and
   * agents have expired, so this test comes last.
   */
  @Test
  @Order(Integer.MAX_VALUE)
  void itFailsOverAlsoWithExpiredCertificatesOfAnotherCa() throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriter();
    replaceCa(cluster.plan().tlsDirectory());
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(String.join("\n", Run.of(cluster, "status").out()))
                .contains("manager m2 expired 2 days ago", "agent demo/n3 expired 2 days ago"));
    for (PlannedNode node : cluster.plan().nodes()) {
      // An agent would keep the valid certificate. This lets that one expire.
      Path served = new TlsDirectory(node.stateDir().resolve("tls")).certificateFile();
      Files.write(
          served,
          Files.readAllBytes(
              cluster.plan().tlsDirectory().resolve("agent-demo." + node.id() + ".pem")));
    }
    awaitOutput(
        "check",
        Stream.of("n1", "n2", "n3")
            .map(node -> "PostgreSQL on " + node + ": its certificate or its CA expired")
            .toArray(String[]::new));
    ManagerId leader = CLUSTER.testbed().leader();
    cluster.killManager(leader); // all connections to it begin again
    cluster.startManager(leader);
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    failOver(cluster);
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("nightly")
  void postgresGetsTlsHostByHostWithAFailoverAtEachStep() throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    List<PlannedNode> nodes = cluster.plan().nodes();
    awaitVerifiedStreams(); // a new cluster
    ChaosWriter writer = CLUSTER.startWriter();
    for (PlannedNode node : nodes) {
      setMode(node, "off");
    }
    for (PlannedNode node : nodes) {
      awaitSql(node, "show ssl", "off");
    }
    for (PlannedNode node : nodes) {
      var _ = cluster.resumeFailovers();
      failOver(cluster);
      var _ = CLUSTER.awaitSteady();
      setMode(node, "auto");
      awaitSql(node, "show ssl", "on");
    }
    awaitVerifiedStreams();
    CLUSTER.requireAllRows(writer);
    var _ = cluster.resumeFailovers();
  }

  @Test
  @Tag("nightly")
  void aFailoverDoesNotEndOnANodeThatNoStandbyCanVerify() throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    awaitVerifiedStreams();
    PlannedNode wrong = cluster.plan().node(CLUSTER.testbed().standby(_ -> true));
    String before = Files.readString(wrong.configFile());
    Files.writeString(
        wrong.configFile(), before.replace("agent:\n", "agent:\n  tags: {promotion: prefer}\n"));
    setMode(wrong, "off");
    try {
      awaitOutput("check", "PostgreSQL on " + wrong.id() + " cannot be verified");
      long epoch = CLUSTER.epoch();
      var _ = cluster.server(cluster.findPrimary()).kill();
      await().atMost(RealCluster.RECOVERY_TIMEOUT).until(() -> CLUSTER.epoch() > epoch);
      var _ = CLUSTER.awaitSteady();
      assertThat(cluster.findPrimary()).isNotEqualTo(wrong.id());
    } finally {
      Files.writeString(wrong.configFile(), before);
      setMode(wrong, "auto");
    }
    awaitVerifiedStreams();
    var _ = cluster.resumeFailovers();
  }

  @Test
  void theConnectionStringsVerifyTheirServer() throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    String roots = cluster.plan().tlsDirectory().resolve(TlsFiles.ROOTS).toString();
    String url =
        Run.of(cluster, "dsn", "--for", "jdbc", "--database", "app", "--ca-file", roots)
            .out()
            .getFirst();
    assertThat(url).contains("sslmode=verify-full");
    DriverManager.getConnection(url, "app", cluster.connectionString().password()).close();
  }

  private static void setMode(PlannedNode node, String mode) throws IOException {
    Files.writeString(
        node.configFile(),
        Files.readString(node.configFile())
            .replaceFirst(
                " postgres:\n( +tls: .*\n)?", " postgres:\n    tls: {mode: " + mode + "}\n"));
    Libc.kill(Math.toIntExact(CLUSTER.cluster().agent(node.id()).orElseThrow().pid()), Libc.SIGHUP);
  }

  private static void awaitVerifiedStreams() {
    var _ = CLUSTER.awaitSteady();
    for (PlannedNode node : CLUSTER.cluster().plan().nodes()) {
      awaitSql(
          node, "select auth_method from pg_hba_file_rules where type = 'hostnossl'", "reject");
      if (!node.id().equals(CLUSTER.primary())) {
        awaitSql(
            node,
            "select status from pg_stat_wal_receiver where conninfo like '%verify-full%'",
            "streaming");
      }
    }
  }

  private static void awaitSql(PlannedNode node, String query, String expected) {
    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() ->
            assertThat(CLUSTER.cluster().server(node.id()).executeSql(query)).isEqualTo(expected));
  }

  private static void awaitOutput(String command, String... parts) {
    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() ->
            assertThat(String.join("\n", Run.of(CLUSTER.cluster(), command).out()))
                .contains(parts));
  }

  @Test
  void theHistoryShowsWhoSentWhichRequestAndWhatBecameOfIt() {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    assertThat(Run.of(cluster, "remove-node", cluster.findPrimary().name()).exit()).isEqualTo(1);
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(String.join(" ", Run.of(cluster, "history").out()).replaceAll(" +", " "))
                .containsPattern(
                    "cluster create.* created.* operator local at 127.0.0.1, serial \\w+")
                .containsPattern("remove-node n. (answer )?refused: .* it is the primary"));
  }

  @Test
  void anOwnerSeesOneClusterUntilItsCertificateIsRevoked(@TempDir Path own) throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    TlsFiles owner = issue(own, "operator", "ada", "--clusters=wages");
    SSLContext tls =
        owner.createSslContext(EnumSet.of(CertificateRole.MANAGER, CertificateRole.AGENT));
    Address manager = cluster.plan().managers().getFirst().http();
    assertThat(runAs(own, "cluster create wages").exit()).isZero();
    try {
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() -> {
            assertThat(printed(Run.of(cluster, "status")))
                .containsPattern("\nwages +fail .*\ndemo +work ");
            // The notice only repeats the address, as it does for a name that does not exist.
            assertThat(get(manager, "/state?demo", tls).replace("no cluster is named 'demo'", ""))
                .contains("wages")
                .doesNotContain("demo");
          });
      for (String command :
          List.of("status", "status -o json", "check", "topology -o json", "history")) {
        assertThat(printed(runAs(own, command)))
            .as(command)
            .contains("wages")
            .doesNotContain("demo");
      }
      assertThat(runAs(own, "pause demo").sentence()).contains("reaches only the cluster wages");
      assertThat(get(manager, "/metrics", tls))
          .contains("cluster=\"wages\"", "primacy_manager_role")
          .doesNotContain("demo");
      assertThat(get(cluster.plan().nodes().getFirst().http(), "/metrics", tls)).startsWith("403");
    } finally {
      assertThat(Run.of(cluster, "cluster", "delete", "wages", "--yes").exit()).isZero();
    }

    for (var each : cluster.plan().managers()) {
      // A follower gets the status from the leader, which knows nothing of the caller's limits.
      assertThat(get(each.http(), "/state", tls)).doesNotContain("demo", "certificates_valid");
    }

    String serial = owner.serialNumbers().getFirst();
    assertThat(printed(Run.of(cluster, "history", "wages")))
        .contains("ada at 127.0.0.1, serial " + serial);
    assertThat(revoke("operator", "ada", serial).exit()).isZero();
    assertThat(printed(Run.of(cluster, "cert", "list")))
        .containsPattern("operator ada " + serial + " .* local at");
    for (var each : cluster.plan().managers()) {
      await()
          .atMost(RealCluster.SOON)
          .until(() -> get(each.http(), "/state", tls).startsWith("403"));
      assertThat(runAs(own, "status --managers " + each.api()).sentence()).contains("is revoked");
    }
    var restarted = cluster.plan().managers().getLast();
    cluster.killManager(restarted.id());
    cluster.startManager(restarted.id());
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    assertThat(runAs(own, "status --managers " + restarted.api()).sentence())
        .contains("is revoked");
  }

  @Test
  void aReaderChecksAndTriesButChangesNothing(@TempDir Path own) throws Exception {
    var _ = CLUSTER.awaitSteady();
    var _ = issue(own, "operator", "bob", "--read-only");
    assertThat(printed(runAs(own, "check"))).contains("is primary, and commits work");
    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(runAs(own, "switchover --dry-run").exit()).isZero());
    assertThat(runAs(own, "config show").exit()).isZero();
    assertThat(runAs(own, "pause").sentence()).contains("is read-only");
  }

  @Test
  void aRevocationLocksOutAStandbyOrAFormerManagerButNobodyWhoIsNeeded(@TempDir Path own)
      throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    Path files = cluster.plan().tlsDirectory();
    for (String needed :
        List.of("operator-local", "manager-m2", "agent-demo." + cluster.findPrimary())) {
      assertThat(revoke(files.resolve(needed + ".pem").toString()).sentence())
          .contains("nothing was revoked");
    }

    TlsFiles former = issue(own, "manager", "m9", "--days=1");
    int raft = cluster.plan().managers().getFirst().raft().port();
    assertThat(isAccepted(former, raft)).isTrue();
    assertThat(revoke(own.resolve("manager-m9.pem").toString()).exit()).isZero();
    await().atMost(RealCluster.SOON).until(() -> !isAccepted(former, raft));

    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    Path file = files.resolve("agent-demo." + standby + ".pem");
    UserPrincipal user = Files.getOwner(file);
    assertThat(revoke(file.toString()).exit()).isZero();
    try {
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(printed(Run.of(cluster, "status")))
                  .containsPattern(standby + " .* silent"));
    } finally {
      // The running agent must take the new certificate by itself.
      Path issuing = Files.createDirectory(own.resolve("ca"));
      Files.copy(files.resolve(PrivateCa.FILE), issuing.resolve(PrivateCa.FILE));
      CertificateHolder holder = open(files, file).holder();
      Path next =
          PrivateCa.open(issuing).issue(holder, PrivateCa.open(files).readHosts(holder), 365);
      Path beside = Files.move(next, files.resolve("next"));
      Files.move(Files.setOwner(beside, user), file, StandardCopyOption.ATOMIC_MOVE);
    }
    var _ = CLUSTER.awaitSteady();
  }

  private static TlsFiles issue(Path own, String role, String name, String option)
      throws IOException {
    Path files = CLUSTER.cluster().plan().tlsDirectory();
    Run issued =
        Run.of(CLUSTER.cluster(), "cert", "issue", role, name, option, "--dir", files.toString());
    assertThat(issued.exit()).as(issued.sentence()).isZero();
    return moveAndOpen(files.resolve(role + "-" + name + ".pem"), own);
  }

  private static TlsFiles moveAndOpen(Path issued, Path own) throws IOException {
    Files.copy(issued.resolveSibling(TlsFiles.ROOTS), own.resolve(TlsFiles.ROOTS));
    return TlsFiles.open(
        Files.move(issued, own.resolve(issued.getFileName())), System.out::println);
  }

  private static Run runAs(Path certificates, String command) {
    return Run.inBackground(
            CLUSTER.cluster(),
            Map.of("PRIMACY_CERTIFICATES", certificates.toString()),
            command.split(" "))
        .join();
  }

  private static Run revoke(String... certificate) {
    return Run.of(
        CLUSTER.cluster(),
        Stream.concat(Stream.of("cert", "revoke", "--yes"), Stream.of(certificate))
            .toArray(String[]::new));
  }

  private static String printed(Run run) {
    return String.join("\n", run.out()) + "\n" + run.sentence();
  }

  /** Returns the status code and the body. */
  private static String get(Address port, String path, SSLContext tls)
      throws IOException, InterruptedException {
    URI page = URI.create("https://localhost:%d%s".formatted(port.port(), path));
    HttpRequest request = HttpRequest.newBuilder(page).timeout(RealCluster.SOON).build();
    try (HttpClient client = HttpClient.newBuilder().sslContext(tls).build()) {
      var answer = client.send(request, BodyHandlers.ofString());
      return answer.statusCode() + " " + answer.body();
    }
  }

  @Test
  void aSpringApplicationFollowsThePrimaryWithThePublishedJarAndItsCertificate(
      @TempDir Path own, @TempDir Path build) throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    Path files = cluster.plan().tlsDirectory();
    Path issued =
        PrivateCa.open(files)
            .issue(new CertificateHolder(CertificateRole.CLIENT, "shop"), List.of(), 1);
    Files.move(issued, own.resolve(issued.getFileName()));
    Files.copy(files.resolve("roots.pem"), own.resolve("roots.pem"));
    SpringShop shop = new SpringShop(build);
    List<String> jars = shop.build();
    assertThat(jars).noneMatch(jar -> jar.matches(".*/(grpc|guava|gson|primacy-api)-[^/]*"));
    try (JarFile client =
        new JarFile(
            jars.stream().filter(j -> j.contains("/primacy-client-")).findAny().orElseThrow())) {
      assertThat(client.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName))
          .allMatch(name ->
              name.matches(
                  "dev/primacy/(client|tls|shaded)/.*|META-INF/(maven/.*|services/dev.primacy.*|[A-Z-]+.(txt|MF))"));
    }
    var _ = CLUSTER.awaitSteady();

    String output = shop.run(cluster, own, () -> failOver(cluster));

    assertThat(output)
        .contains(
            "only the open pool listens: true",
            "the next primary has port "
                + cluster.plan().node(cluster.findPrimary()).postgres().port(),
            "threads left: []")
        .doesNotContainPattern("(WARN|ERROR).*dev\\.primacy\\.(client|shaded)");
    var _ = CLUSTER.awaitSteady();
  }

  @Test
  void checkNamesAnApplicationAtAnotherManagerUntilItsFileIsRenewed(@TempDir Path own)
      throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    ManagerId leader = CLUSTER.testbed().leader();
    List<String> followers =
        cluster.plan().managers().stream()
            .filter(manager -> !manager.id().equals(leader))
            .map(manager -> manager.api().toString())
            .toList();
    Callable<String> check =
        () -> printed(Run.of(cluster, "check", "--managers", followers.getLast()));
    Path ca = cluster.plan().tlsDirectory();
    var blog = new CertificateHolder(CertificateRole.CLIENT, "blog");
    Instant longAgo = Instant.now().minus(Duration.ofDays(356).plusHours(1));
    TlsFiles files = moveAndOpen(PrivateCa.open(ca).issue(blog, List.of(), longAgo, 365), own);
    try (TopologyClient client =
        TopologyClient.at(followers.getFirst()).cluster("demo").tls(files).connect()) {
      await()
          .atMost(RealCluster.SOON)
          .until(check, text -> text.contains("client blog at 127.0.0.1 expires in 8 days"));

      Path renewed = Files.createDirectory(own.resolve("renewed"));
      var _ = issue(renewed, "client", "blog", "--days=365");
      String name = files.holder().fileName();
      Files.move(renewed.resolve(name), own.resolve(name), StandardCopyOption.ATOMIC_MOVE);

      await().atMost(RealCluster.SOON).until(check, text -> !text.contains("client blog"));
      await().atMost(RealCluster.SOON).until(() -> client.manager().isPresent());
    }
  }

  @Test
  void anApplicationsCertificateGetsTheStringOfTheNodesButNotOfThePoolers(@TempDir Path own)
      throws IOException {
    var _ = CLUSTER.awaitSteady();
    var _ = issue(own, "client", "forum", "--days=365");
    String certificates = "--certificates=" + own;

    Run nodes = Run.of(CLUSTER.cluster(), "dsn", certificates);
    Run poolers = Run.of(CLUSTER.cluster(), "dsn", "--through=pgbouncer", certificates);

    assertThat(nodes.out()).singleElement().asString().contains("target_session_attrs=primary");
    assertThat(poolers.exit()).isEqualTo(1);
    assertThat(poolers.sentence()).contains("needs an operator's certificate");
  }

  @Test
  void aRenewedCertificateThatTheManagersRefuseLeavesOneSubscription(
      @TempDir Path own, @TempDir Path foreign) throws Exception {
    var _ = CLUSTER.awaitSteady();
    TlsFiles files = issue(own, "client", "wiki", "--days=365");
    String[] managers =
        CLUSTER.cluster().plan().managerAddresses().stream()
            .map(Object::toString)
            .toArray(String[]::new);
    try (TopologyClient client =
        TopologyClient.at(managers).cluster("demo").tls(files).twoManagers().connect()) {
      await().atMost(RealCluster.SOON).until(() -> client.manager().isPresent());
      Path refused = PrivateCa.create(foreign).issue(files.holder(), List.of(), 365);
      Files.writeString(
          own.resolve("roots.pem"),
          Files.readString(foreign.resolve("roots.pem")),
          StandardOpenOption.APPEND);
      Files.move(refused, own.resolve(refused.getFileName()), StandardCopyOption.ATOMIC_MOVE);

      await()
          .atMost(RealCluster.SOON)
          .until(() -> client.lastProblem().filter(why -> !why.contains("renewed")).isPresent());
      await()
          .atMost(RealCluster.SOON)
          .during(Duration.ofSeconds(2))
          .until(() -> client.manager().isPresent());
    }
  }

  @Test
  void metricsNeedACertificateAndTellWhenTheOwnOneExpires() throws Exception {
    LocalClusterLayout plan = CLUSTER.cluster().plan();
    TlsFiles caller =
        TlsFiles.open(plan.tlsDirectory(), CertificateRole.OPERATOR, System.out::println);
    Set<CertificateRole> servers = EnumSet.of(CertificateRole.MANAGER, CertificateRole.AGENT);
    SSLContext anonymous = SSLContext.getInstance("TLS");
    anonymous.init(null, new TrustManager[] {caller.createTrustManager(servers)}, null);
    Map<String, Address> ports =
        Map.of(
            "manager", plan.managers().getFirst().http(), "agent", plan.nodes().getFirst().http());

    for (Map.Entry<String, Address> port : ports.entrySet()) {
      Page page = metrics(port.getValue(), caller.createSslContext(servers));
      String file = port.getKey().equals("manager") ? "manager-m1.pem" : "agent-demo.n1.pem";
      TlsFiles own = open(plan.tlsDirectory(), plan.tlsDirectory().resolve(file));
      assertThat(page.only("primacy_%s_certificate_remaining_seconds".formatted(port.getKey())))
          .isCloseTo((double) own.remainingValidity().toSeconds(), within(600.0));
      assertThatThrownBy(() -> metrics(port.getValue(), anonymous)).isInstanceOf(IOException.class);
    }
  }

  private static Page metrics(Address port, SSLContext tls)
      throws IOException, InterruptedException {
    return Page.read(get(port, "/metrics", tls).replaceFirst("^200 ", ""));
  }

  /** Their limits are per address, so the cluster does not notice these strangers. */
  @Test
  @Tag("nightly")
  void attackersOnEveryPortPreventNoFailover() throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriter();
    List<Long> managers = cluster.managerPids();
    List<Long> agents = cluster.agentPids();
    long logged = logged(cluster);
    try (PortAttack _ = PortAttack.on(cluster.plan())) {
      await().atMost(RealCluster.SOON).until(() -> logged(cluster) > logged); // they are refused
      failOver(cluster);
      for (long manager : managers) {
        assertThat(Path.of("/proc/" + manager + "/fd").toFile().list())
            .hasSizeLessThan(PortAttack.CONNECTIONS);
      }
      CLUSTER.requireAllRows(writer);
    }
    assertThat(cluster.managerPids()).isEqualTo(managers);
    assertThat(cluster.agentPids()).isEqualTo(agents);
    assertThat(logged(cluster) - logged).isLessThan(MUCH_LOG);
  }

  private static long logged(ChaosCluster cluster) throws IOException {
    long length = 0;
    for (var manager : cluster.plan().managers()) {
      length += Files.size(manager.logFile());
    }
    return length;
  }

  /** The cluster gets a new password, refuses a wrong one, clones a standby and fails over. */
  @Test
  void secretsAppearNowhere() throws Exception {
    ChaosCluster cluster = CLUSTER.cluster();
    Path password = cluster.plan().directory().resolve("secrets").resolve("replication");
    String key = Files.readAllLines(cluster.plan().tlsDirectory().resolve("manager-m1.pem")).get(1);
    try (SecretSearch search = SecretSearch.of(Set.of("planted-", key))) {
      var _ = CLUSTER.awaitSteady();
      Files.writeString(password, "planted-1'\\\"$(id)\n");
      NodeId standby = CLUSTER.testbed().standby(_ -> true);
      PlannedNode host = cluster.plan().node(standby);
      Path mark = Files.writeString(host.dataDir().resolve("base/of-the-old-data"), "");
      cluster.reinit(standby);
      var _ = cluster.await("a clone", RealCluster.RECOVERY_TIMEOUT, _ -> Files.notExists(mark));
      failOver(cluster);
      refuseLogin(cluster, "planted-2");
      List<String> printed = new ArrayList<>();
      for (String command : COMMANDS) {
        Run run = Run.of(cluster, command.split(" "));
        assertThat(run.out()).as(command + " " + run.err()).isNotEmpty();
        printed.addAll(run.out());
        printed.addAll(run.err());
      }
      for (long process : concat(cluster.managerPids(), cluster.agentPids())) {
        SetupCommand.require(List.of("kill", "-QUIT", Long.toString(process)), ""); // thread dump
      }
      assertThat(printed).noneMatch(search::contains);
      assertThat(search.processes()).isEmpty();
      assertThat(search.files(cluster.plan()))
          .as("for their owner alone")
          .containsExactlyInAnyOrder(
              "n1/state/replication.pgpass 2",
              "n2/state/replication.pgpass 2",
              "n3/state/replication.pgpass 2");
    }
  }

  private static void refuseLogin(ChaosCluster cluster, String password) {
    String url =
        "jdbc:postgresql://%s/app".formatted(cluster.plan().node(cluster.findPrimary()).postgres());
    assertThatThrownBy(() -> DriverManager.getConnection(url, "app", password).close())
        .hasMessageContaining("password authentication failed");
  }

  private static List<Long> concat(List<Long> some, List<Long> others) {
    return Stream.concat(some.stream(), others.stream()).toList();
  }

  private static void failOver(ChaosCluster cluster) {
    var _ = CLUSTER.awaitSteady();
    NodeId old = cluster.findPrimary();
    var _ = cluster.server(old).kill();
    var _ = cluster.await("a failover", RealCluster.SOON, _ -> !cluster.findPrimary().equals(old));
  }

  private static void replaceCa(Path files) throws IOException {
    Path old = files.resolve(PrivateCa.FILE);
    UserPrincipal owner = Files.getOwner(old);
    Files.delete(old);
    PrivateCa next = PrivateCa.create(files); // both are trusted now
    List<Path> certificates;
    try (var all = Files.list(files)) {
      certificates = all.filter(f -> f.getFileName().toString().contains("-")).toList();
    }
    for (Path certificate : certificates) {
      TlsFiles holder = open(files, certificate);
      int days = holder.holder().role() == CertificateRole.OPERATOR ? 4 : 1;
      Files.setOwner(
          next.issue(
              holder.holder(),
              next.readHosts(holder.holder()),
              Instant.now().minus(Duration.ofDays(3)),
              days),
          owner);
    }
  }

  private static TlsFiles open(Path files, Path certificate) throws IOException {
    String name = certificate.getFileName().toString().replace(".pem", "").replace('.', '/');
    String[] parts = name.split("-", 2);
    CertificateHolder identity =
        new CertificateHolder(CertificateRole.of(parts[0]).orElseThrow(), parts[1]);
    return TlsFiles.open(files, identity, System.out::println);
  }

  @Test
  void theRaftPortAcceptsManagersAlone() throws IOException, SQLException {
    Path files = CLUSTER.cluster().plan().tlsDirectory();
    int port = CLUSTER.cluster().plan().managers().getFirst().raft().port();
    assertThat(isAccepted(open(files, files.resolve("manager-m2.pem")), port)).isTrue();
    assertThat(isAccepted(open(files, files.resolve("agent-demo.n1.pem")), port)).isFalse();
    assertThat(isAccepted(open(files, files.resolve("operator-local.pem")), port)).isFalse();
  }

  /** With TLS 1.3, a client learns only from the first answer that it was refused. */
  private static boolean isAccepted(TlsFiles caller, int port) throws IOException {
    SSLContext context = caller.createSslContext(EnumSet.copyOf(Set.of(CertificateRole.MANAGER)));
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
      var parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.startHandshake();
      return socket.getInputStream().read() >= 0; // HTTP/2 begins with the server's settings
    } catch (IOException e) {
      return false;
    }
  }
}
