package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Load balancers, drivers, browsers and Prometheus use a cluster as docs/guides/applications.md
 * says.
 */
@Tag(RealCluster.SHARING_HOSTS)
class ApplicationsIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private static final Path ALERTS = Path.of("../../docs/examples/alerts.yml");

  private static final String PROXY = "jdbc:postgresql://127.0.0.1:5000/app?loginTimeout=5";

  private static OtherProgram prometheus;

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final Path directory = cluster.plan().directory();

  /** It needs a quarter of a minute for its first samples, in which the other tests can run. */
  @BeforeAll
  static void startPrometheus() throws IOException {
    ChaosCluster cluster = CLUSTER.cluster();
    Files.writeString(
        cluster.plan().directory().resolve("alerts.yml"),
        Files.readString(ALERTS).replace("interval: 2m", "interval: 2s"));
    Files.writeString(
        cluster.plan().directory().resolve("prometheus.yml"),
        """
        global: {scrape_interval: 2s, evaluation_interval: 2s}
        rule_files: [alerts.yml]
        scrape_configs: [{job_name: primacy, static_configs: [{targets: %s}]}]
        """
            .formatted(
                Stream.concat(
                        cluster.plan().managers().stream().map(m -> m.http()),
                        cluster.plan().nodes().stream().map(PlannedNode::http))
                    .map(a -> "'" + a + "'")
                    .toList()));
    prometheus =
        OtherProgram.start(
            cluster,
            "prometheus",
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=samples",
            "--web.listen-address=127.0.0.1:9090");
  }

  @AfterAll
  static void stopPrometheus() {
    prometheus.close();
  }

  @BeforeEach
  void awaitHealth() {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
  }

  /** The old primary still answers HAProxy and clients, but reaches no other host. */
  @Test
  void haProxyLeavesAPrimaryThatDoesNotKnowOfItsSuccessor() throws Exception {
    PlannedNode old = cluster.plan().node(cluster.findPrimary());
    try (OtherProgram _ = haProxy("1s")) {
      awaitProxyLeadsTo(old.id());
      for (String method : List.of("GET", "HEAD", "OPTIONS")) {
        assertThat(WebAnswer.to(method, old.http() + "/primary", "").status()).isEqualTo(200);
        assertThat(WebAnswer.to(method, old.http() + "/replica", "").status()).isEqualTo(503);
      }
      String standby =
          cluster.plan().node(CLUSTER.testbed().standby(_ -> true)).http() + "/sync?lag=16MB";
      await()
          .atMost(RealCluster.SOON)
          .until(() -> WebAnswer.to("GET", standby, "").status() == 200);

      ClusterUnderTest.Repair repair =
          CLUSTER.testbed().partition(old.id(), HostNetworkNamespaces.Direction.OTHER_HOSTS);
      try {
        NodeId next = awaitSuccessor(old.id());
        WebAnswer ofOld = WebAnswer.to("GET", old.http() + "/primary", "");
        assertThat(ofOld.status()).isEqualTo(503);
        assertThat(ofOld.body()).contains("\"role\":\"primary\"");
        awaitProxyLeadsTo(next);
        await()
            .atMost(RealCluster.SOON)
            .untilAsserted(() -> {
              assertThat(
                      WebAnswer.to("GET", cluster.plan().node(next).http() + "/cluster", "").body())
                  .contains("\"name\":\"%s\",\"role\":\"leader\"".formatted(next));
              assertThat(WebAnswer.to("GET", old.http() + "/cluster", "").status()).isEqualTo(503);
            });
      } finally {
        repair.apply();
      }
    }
  }

  @Test
  void aPrimaryPassesItsCheckWithoutManagersOrWithoutStandbys() throws Exception {
    NodeId primary = cluster.findPrimary();
    String check = cluster.plan().node(primary).http() + "/primary";
    assertPassesWhile(
        check,
        cluster.plan().nodes().stream()
            .map(PlannedNode::id)
            .filter(n -> !n.equals(primary))
            .map(cluster::freezeServer)
            .toList());
    awaitHealth();
    assertPassesWhile(
        check, cluster.plan().managers().stream().map(m -> cluster.freezeManager(m.id())).toList());
  }

  private static void assertPassesWhile(String check, List<FrozenProcesses> frozen)
      throws Exception {
    try {
      assertThat(WebAnswer.to("GET", check, "").status()).isEqualTo(200);
    } finally {
      frozen.forEach(FrozenProcesses::close);
    }
  }

  @Test
  void haProxyChecksAllServersAtItsStart() throws IOException {
    // With use-server, clients would not show a second server that is up.
    try (OtherProgram _ = startHaProxy(formatHaProxyFile("1h").replaceAll("use-server .*", ""))) {
      awaitProxyLeadsTo(cluster.findPrimary());
    }
  }

  @Test
  void theAdapterSwitchesHaProxyWithoutAHealthCheckAndReportsItsEnd() throws IOException {
    try (OtherProgram proxy = haProxy("1h");
        Run.Started adapter = startAdapter()) {
      awaitSwitch(adapter);
      NodeId old = cluster.findPrimary();
      var _ = cluster.server(old).kill();
      awaitProxyLeadsTo(awaitSuccessor(old));

      proxy.process().destroyForcibly();
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(Run.of(cluster, "check").out())
                  .anyMatch(
                      line -> line.matches("problem.*HAProxy on .*primacy.sock\\) may not.*")));
    }
  }

  @Test
  void checkAndASwitchoverNameANodeThatHaProxyLacks() throws IOException {
    PlannedNode lacking = cluster.plan().node(CLUSTER.testbed().standby(_ -> true));
    String file =
        formatHaProxyFile("1h")
            .replaceAll("use-server .*", "")
            .replaceAll("server \\w+ (ipv4@)?%s .*".formatted(lacking.postgres()), "");
    try (OtherProgram _ = startHaProxy(file);
        Run.Started _ = startAdapter()) {
      String expected = "cannot reach " + lacking.id();
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(Run.of(cluster, "check", "--wait", "0").out())
                  .anyMatch(line -> line.startsWith("problem") && line.contains(expected)));
      assertThat(
              Run.of(cluster, "switchover", "demo", "--to", lacking.id().name(), "--dry-run").out())
          .anyMatch(line -> line.contains(expected));
    }
  }

  @Test
  void theAdapterKeepsClientsWithoutAnAgentButNotWithoutManagers() throws Exception {
    PlannedNode primary = cluster.plan().node(cluster.findPrimary());
    // This backend shows when the checks alone would have cut the clients.
    String witness =
        """
        backend no-adapter
          option httpchk
          server agent %s check inter 3s fall 4
        """
            .formatted(primary.http());
    try (OtherProgram proxy = haProxy("3s", witness);
        Run.Started adapter = startAdapter()) {
      awaitSwitch(adapter);
      awaitProxyLeadsTo(primary.id());
      try (Connection client = connect(PROXY)) {
        cluster.killAgent(primary.id());
        proxy.awaitOutput("no-adapter/agent is DOWN");
        assertThat(client.isValid(0)).as(proxy.output()).isTrue();

        List<FrozenProcesses> managers =
            cluster.plan().managers().stream().map(m -> cluster.freezeManager(m.id())).toList();
        try {
          await().atMost(RealCluster.SOON).until(() -> !client.isValid(0));
        } finally {
          managers.forEach(FrozenProcesses::close);
        }
      } finally {
        cluster.startAgent(primary.id());
      }
    }
  }

  /** Prints the time that docs/guides/applications.md gives. */
  @Test
  void checksAloneKeepClientsWhileAnAgentRestarts() throws Exception {
    PlannedNode primary = cluster.plan().node(cluster.findPrimary());
    // The file that Ansible installs tolerates more failed checks than the guide's.
    String asInstalled = formatHaProxyFile("3s").replace("fall 3", "fall 6");
    try (OtherProgram proxy = startHaProxy(asInstalled)) {
      awaitProxyLeadsTo(primary.id());
      try (Connection client = connect(PROXY)) {
        ProcessHandle agent = cluster.agent(primary.id()).orElseThrow();
        long signalled = System.nanoTime();
        agent.destroy();
        var _ = agent.onExit().get(RealCluster.SOON.toSeconds(), TimeUnit.SECONDS);
        long ended = System.nanoTime();
        cluster.killAgent(primary.id()); // tells the cluster that this end was intended
        cluster.startAgent(primary.id());
        int firstAnswer =
            await()
                .atMost(RealCluster.SOON)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsInstanceOf(ConnectException.class)
                .until(() -> checkPrimary(primary), _ -> true);
        System.out.printf(
            "the agent ended %d ms after SIGTERM; /primary answered %d after another %d ms%n",
            (ended - signalled) / 1_000_000, firstAnswer, (System.nanoTime() - ended) / 1_000_000);
        assertThat(firstAnswer).isEqualTo(200);
        assertThat(client.isValid(0)).as(proxy.output()).isTrue();
      }
    }
  }

  /** Is cheap enough for polling while an agent starts, unlike a new HttpClient. */
  private static int checkPrimary(PlannedNode node) throws IOException {
    var check =
        (HttpURLConnection)
            URI.create("http://" + node.http() + "/primary").toURL().openConnection(Proxy.NO_PROXY);
    try {
      return check.getResponseCode();
    } finally {
      check.disconnect();
    }
  }

  @AfterAll
  static void dismissHaProxy() throws IOException {
    var _ =
        CLUSTER.dismissPooler(
            "HAProxy", CLUSTER.cluster().plan().directory().resolve("primacy.sock"));
  }

  private Run.Started startAdapter() {
    String socket = directory + "/primacy.sock";
    return Run.start(
        cluster, "pooler", "haproxy", "demo", "--backend", "primary", "--socket", socket);
  }

  private static void awaitSwitch(Run.Started adapter) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(
            () -> assertThat(adapter.saidOnError()).anyMatch(line -> line.contains("leads to")));
  }

  @Test
  void thePageShowsAFailoverWhileItHappens() throws Exception {
    try (OtherProgram driver = OtherProgram.start(cluster, "chromedriver")) {
      Browser browser = Browser.on(driver);
      browser.open("http://" + cluster.plan().managers().getFirst().http());
      browser.awaitText("primary " + cluster.findPrimary(), "Steady");
      NodeId old = cluster.findPrimary();
      browser.awaitText("Writes work", "Ready for a failover", "streaming from " + old);
      assertThat(browser.evaluate("document.body.innerText")).doesNotContain("verification");
      // Without the standbys' agents, the failover cannot end.
      List<FrozenProcesses> agents =
          cluster.plan().nodes().stream()
              .map(PlannedNode::id)
              .filter(n -> !n.equals(old))
              .map(cluster::freezeAgent)
              .toList();
      try {
        var _ = cluster.server(old).kill();
        browser.awaitText(
            "failover or restart, under way", "silent", "Writes fail", "Not seen streaming");
        assertThat(browser.evaluate("document.body.innerText"))
            .doesNotContain("Ready for a failover");
      } finally {
        agents.forEach(FrozenProcesses::close);
      }
      awaitHealth();
      // The crashed primary is chosen again if it has restarted before the standbys have detached.
      String kind = cluster.findPrimary().equals(old) ? "restart in place" : "failover";
      browser.awaitText("Epoch %d: %s, confirmed".formatted(CLUSTER.epoch(), kind), "first commit");
      assertThat(browser.evaluate("document.documentElement.scrollWidth")).isEqualTo("360");
      browser.savePicture(Path.of("target/page.png"));

      try (Run.Started page = Run.start(cluster, "page")) {
        String address =
            await()
                .atMost(RealCluster.SOON)
                .until(page::said, lines -> !lines.isEmpty())
                .getFirst();
        browser.open(address);
        browser.awaitText(
            "primary " + cluster.findPrimary(),
            "The primary %s failed".formatted(old),
            "was chosen");
        assertThat(Run.of(cluster, "cluster", "create", "wages").exit()).isZero();
        try {
          browser.awaitText("2 clusters");
          assertThat(browser.evaluate("document.querySelector('#clusters a').search"))
              .isEqualTo("\"?wages\"");
          assertThat(browser.evaluate("document.documentElement.scrollWidth")).isEqualTo("360");
        } finally {
          assertThat(Run.of(cluster, "cluster", "delete", "wages", "--yes").exit()).isZero();
        }
        browser.open(URI.create(address).resolve("/state").toString());
        browser.awaitText("404");
      }
    }
  }

  @Test
  void driversAndScriptsFindTheNewPrimary() throws Exception {
    String jdbc = Run.of(cluster, "dsn", "--for", "jdbc", "--database", "app").out().getFirst();
    try (Run.Started shell = Run.start(cluster, "topology", "--watch", "--output", "json")) {
      await().atMost(RealCluster.SOON).until(() -> !shell.said().isEmpty());
      NodeId old = cluster.findPrimary();
      cluster.startSwitchover(CLUSTER.testbed().standby(_ -> true));
      Address next = cluster.plan().node(awaitSuccessor(old)).postgres();
      awaitHealth();

      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(shell.said())
                  .anyMatch(line -> line.matches("\\{.*" + next + "\",\"certain\":true.*}")));
      assertThat(server(jdbc)).isEqualTo(next.host());
    }
  }

  @Test
  void prometheusAnswersEachQueryOfTheBoardAndEvaluatesEachAlert()
      throws IOException, SQLException {

    List<String> queries =
        Pattern.compile("\"expr\": \"(.*?)\", ")
            .matcher(Files.readString(Path.of("../../docs/examples/grafana.json")))
            .results()
            .map(query -> query.group(1).replace("\\", "").replace("$cluster", "demo"))
            .toList();
    assertThat(queries).isNotEmpty();

    prometheus.awaitOutput("ready to receive");
    try (ChaosWriter _ = CLUSTER.startWriter()) { // an idle primary has no time of commits
      for (String query : queries) {
        await()
            .atMost(RealCluster.SOON)
            .untilAsserted(() ->
                assertThat(
                        askPrometheus(
                            "query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8)))
                    .as(query)
                    .contains("\"value\""));
      }
    }
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(askPrometheus("rules"))
                .contains("\"health\":\"ok\"")
                .doesNotContainPattern("\"health\":\"(err|unknown)"));
  }

  @Test
  void theAlertsForPoolersFireOnlyForALostOrBrokenOne() throws IOException {

    copyToCluster(Path.of("src/test/resources/alerts-test.yml"));
    copyToCluster(Path.of("src/test/resources/availability-test.yml"));
    try (OtherProgram promtool =
        OtherProgram.start(
            cluster, "promtool", "test", "rules", "alerts-test.yml", "availability-test.yml")) {
      assertThat(promtool.awaitSuccess()).contains("SUCCESS");
    }
  }

  private static void copyToCluster(Path file) throws IOException {
    Path directory = CLUSTER.cluster().plan().directory();
    Files.write(directory.resolve(file.getFileName()), Files.readAllBytes(file));
  }

  private static String askPrometheus(String path) throws IOException, InterruptedException {
    return WebAnswer.to("GET", "127.0.0.1:9090/api/v1/" + path, "").body();
  }

  private OtherProgram haProxy(String interval) throws IOException {
    return haProxy(interval, "");
  }

  private OtherProgram haProxy(String interval, String moreSections) throws IOException {
    return startHaProxy(formatHaProxyFile(interval) + moreSections);
  }

  /** This test has a network of its own, so the documented ports are free. */
  private String formatHaProxyFile(String interval) throws IOException {
    copyToCluster(HaProxyIT.SCRIPT);
    String text =
        OtherProgram.documented("haproxy")
            .replace("/etc/haproxy/primacy.lua", directory + "/haproxy.lua")
            .replace("inter 3s", "inter " + interval)
            .replace("/run/haproxy", directory.toString())
            .replace("user postgres", "");
    for (PlannedNode node : cluster.plan().nodes()) {
      text =
          text.replace(
              "pg%d:5432 check port 8008".formatted(cluster.host(node.id()) + 1),
              node.postgres() + " check port " + node.http().port());
    }
    return text;
  }

  private OtherProgram startHaProxy(String text) throws IOException {
    Files.writeString(directory.resolve("haproxy.cfg"), text);
    return OtherProgram.start(cluster, "haproxy", "-n", "100", "-f", "haproxy.cfg");
  }

  private NodeId awaitSuccessor(NodeId old) {
    return await().atMost(RealCluster.SOON).until(cluster::findPrimary, now -> !now.equals(old));
  }

  /**
   * Without use-server, HAProxy takes its servers in turn, so three connections show all that it
   * uses.
   */
  private void awaitProxyLeadsTo(NodeId node) {
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptionsInstanceOf(SQLException.class)
        .untilAsserted(() ->
            assertThat(List.of(server(PROXY), server(PROXY), server(PROXY)))
                .containsOnly(cluster.plan().node(node).postgres().host()));
  }

  private Connection connect(String url) throws SQLException {
    return DriverManager.getConnection(url, "app", cluster.connectionString().password());
  }

  private String server(String url) throws SQLException {
    try (Connection client = connect(url);
        Statement statement = client.createStatement();
        ResultSet row = statement.executeQuery("select host(inet_server_addr())")) {
      row.next();
      return row.getString(1);
    }
  }
}
