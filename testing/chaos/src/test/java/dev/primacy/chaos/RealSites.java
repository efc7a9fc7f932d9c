package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.StatusResponse;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.SharedMemoryFiles;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.OwnNetwork;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.harness.SetupCommand;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.localcluster.HostPlacement;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.NodePostgres;
import dev.primacy.localcluster.OsUser;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.os.ProgramRunner;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Two sites of real processes with TLS, each with one manager and two nodes. The test starts them.
 * After a failure, the logs stay.
 */
final class RealSites implements AfterEachCallback {
  private static final int NODES = 2;

  private final List<ChaosCluster> sites = new ArrayList<>();
  private final SharedMemoryFiles sharedMemory = new SharedMemoryFiles();
  private Optional<HostNetworkNamespaces> networks = Optional.empty();

  /** The hosts of one site, among those of both. */
  private record SiteHosts(HostPlacement all, int first) implements HostPlacement {
    @Override
    public Address address(int host, int port) {
      return all.address(first + host, port);
    }

    @Override
    public List<String> commandPrefix(int host) {
      return all.commandPrefix(first + host);
    }
  }

  /** Writes all files. The sites have the same passwords, and trust each other's CA. */
  void prepare(Path programs, boolean onNetworks) throws IOException {
    if (StartupCacheTraining.isWanted()) {
      RealCluster.rehearseOnce();
    }
    if (onNetworks) {
      assertThat(OwnNetwork.enter()).as("a network namespace").isTrue();
      networks = Optional.of(HostNetworkNamespaces.make(2 * NODES));
    }
    for (int first : List.of(0, NODES)) {
      var spec =
          new LocalClusterLayout.Spec(
              RealCluster.newDirectory(),
              programs,
              OsUser.forTests(),
              NODES,
              false,
              LocalClusterLayout.Spec.ANY_NUMBER,
              true,
              1);
      sites.add(new ChaosCluster(spec, networks.map(all -> new SiteHosts(all, first))));
    }
    String roots =
        Files.readString(file(first(), "tls/roots.pem"))
            + Files.readString(file(second(), "tls/roots.pem"));
    for (ChaosCluster site : sites) {
      System.out.println("a site lies in " + site.plan().directory());
      renewCertificates(site.plan());
      Path both = Files.writeString(file(site, "both-sites.pem"), roots);
      for (PlannedNode node : site.plan().nodes()) {
        Files.writeString(
            node.configFile(),
            "    tls: {ca_file: \"%s\"}\n".formatted(both),
            StandardOpenOption.APPEND);
      }
      Files.writeString(
          Path.of(clientFile(site)),
          "managers: [\"%s\"]\ncertificates: tls\n"
              .formatted(site.plan().managerAddresses().getFirst()));
    }
    for (String secret : List.of("secrets/replication", "secrets/app")) {
      Files.writeString(file(second(), secret), Files.readString(file(first(), secret)));
    }
  }

  /** Those of a local cluster expire so soon that {@code check} fails. */
  private static void renewCertificates(LocalClusterLayout plan) throws IOException {
    PrivateCa ca = PrivateCa.open(plan.tlsDirectory());
    List<CertificateHolder> holders =
        new ArrayList<>(List.of(new CertificateHolder(CertificateRole.CLIENT, "pooler")));
    plan.managers()
        .forEach(m -> holders.add(new CertificateHolder(CertificateRole.MANAGER, m.id().name())));
    plan.nodes()
        .forEach(n ->
            holders.add(
                new CertificateHolder(CertificateRole.AGENT, plan.cluster() + "/" + n.id())));
    for (CertificateHolder holder : holders) {
      Files.setOwner(ca.issue(holder, ca.readHosts(holder), 365), Files.getOwner(plan.directory()));
    }
  }

  ChaosCluster first() {
    return sites.getFirst();
  }

  ChaosCluster second() {
    return sites.getLast();
  }

  HostNetworkNamespaces networks() {
    return networks.orElseThrow();
  }

  List<PlannedNode> listNodes() {
    return sites.stream().flatMap(site -> site.plan().nodes().stream()).toList();
  }

  static Path file(ChaosCluster site, String name) {
    return site.plan().directory().resolve(name);
  }

  static String clientFile(ChaosCluster site) {
    return file(site, "client.yaml").toString();
  }

  /** Returns the value of {@code source.hosts} that names this site. */
  static String formatHosts(ChaosCluster site) {
    return site.plan().nodes().stream()
        .map(node -> node.postgres().toString())
        .collect(Collectors.joining(","));
  }

  static ManagerId manager(ChaosCluster site) {
    return site.plan().managers().getFirst().id();
  }

  /** Starts the first site, and the manager of the second. */
  void start(Map<String, String> settings) {
    second().startManager(manager(second()));
    first().start(settings, () -> awaitWritable(first()), System.out::println);
    second().awaitManagers(RealCluster.SOON);
  }

  static void startAgents(ChaosCluster site) {
    site.plan().nodes().forEach(node -> site.startAgent(node.id()));
  }

  /** Names the nodes of both sites. */
  ConnectionString connectionString() {
    ConnectionString login = first().connectionString();
    return new ConnectionString(
        listNodes().stream().map(PlannedNode::postgres).toList(),
        login.user(),
        login.database(),
        login.password());
  }

  void awaitWritable(ChaosCluster site) {
    var _ = site.awaitSteady(RealCluster.RECOVERY_TIMEOUT, System.out::println);
    noteSharedMemory(site);
  }

  /**
   * Waits until all nodes have replayed what the source has now, and returns the standby leader.
   */
  NodeId awaitFollowing(ChaosCluster site) {
    ChaosCluster source = site.equals(first()) ? second() : first();
    awaitWritable(source);
    String mark = "mark" + System.nanoTime();
    source.server(source.findPrimary()).executeSql("create table %s ()".formatted(mark));
    StatusResponse status =
        site.await(
            "all nodes to follow the source",
            RealCluster.RECOVERY_TIMEOUT.multipliedBy(NODES), // they rewind one after the other
            now ->
                now.getClustersList().stream()
                        .flatMap(cluster -> cluster.getNodesList().stream())
                        .filter(node ->
                            node.getState() == NODE_STATE_STREAMING
                                && hasTable(site.server(new NodeId(node.getName())), mark))
                        .count()
                    == NODES);
    noteSharedMemory(site);
    return new NodeId(status.getClusters(0).getSite().getStandbyLeader());
  }

  private static boolean hasTable(NodePostgres server, String name) {
    try {
      return !server.executeSql("select to_regclass('%s')".formatted(name)).isEmpty();
    } catch (CommandFailure e) {
      return false; // it was stopped after its last report
    }
  }

  private void noteSharedMemory(ChaosCluster site) {
    site.plan()
        .nodes()
        .forEach(node ->
            ServerProcesses.list(site.server(node.id()))
                .forEach(process -> sharedMemory.note(process.pid())));
  }

  /** Returns a value for each node that a clone changes, and a rewind does not. */
  List<Object> identifyData() throws IOException {
    List<Object> inodes = new ArrayList<>();
    for (PlannedNode node : listNodes()) {
      inodes.add(Files.getAttribute(node.dataDir().resolve("base"), "unix:ino"));
    }
    return inodes;
  }

  /** Runs an operator's command, and prints what the operator would see. */
  static Run run(ChaosCluster site, String line) {
    Run run = Run.of(site, line.split(" ", -1));
    System.out.println(
        Stream.of(List.of("$ primacy " + line), run.err(), run.out())
            .flatMap(List::stream)
            .collect(Collectors.joining("\n")));
    return run;
  }

  static String requireSuccess(ChaosCluster site, String line) {
    Run run = run(site, line);
    assertThat(run.exit()).as("%s: %s", line, run).isZero();
    return String.join("\n", run.out());
  }

  static String requireRefusal(ChaosCluster site, String line) {
    Run run = run(site, line);
    assertThat(run.exit()).as("%s: %s", line, run).isEqualTo(1);
    return String.join("\n", run.err());
  }

  /**
   * Waits until the site has stepped down, and all its servers are standbys that have this table.
   */
  static void awaitReplaced(ChaosCluster site, String table) {
    var _ =
        site.await(
            "the site to step down",
            RealCluster.SOON,
            status ->
                DiagnosticCode.SITE_REPLACED.isIn(status.getClusters(0).getDiagnosticsList()));
    String query = "select pg_is_in_recovery(), to_regclass('%s')".formatted(table);
    await()
        .atMost(RealCluster.SOON)
        .ignoreExceptions()
        .untilAsserted(() ->
            assertThat(site.plan().nodes())
                .extracting(node -> site.server(node.id()).executeSql(query))
                .containsOnly("t|" + table));
  }

  static String formatMove(ChaosCluster from, ChaosCluster to) {
    return "site switchover --from %s --to %s --yes --timeout 50s"
        .formatted(clientFile(from), clientFile(to));
  }

  /** Runs shell commands as the user of PostgreSQL, on the primary's host. */
  static String runOnPrimary(ChaosCluster site, String commands) {
    PlannedNode node = site.plan().node(site.findPrimary());
    String host =
        "cd %s; export HOME=$PWD PATH=%s:$PATH PGHOST=$PWD/socket PGPORT=%d PGDATABASE=postgres\n"
            .formatted(node.directory(), site.plan().binDir(), node.postgres().port());
    ProgramRunner.Ended ended =
        ProgramRunner.run(
            site.plan().user().wrapCommand(List.of("sh", "-ec", host + commands)),
            "",
            RealCluster.SOON);
    assertThat(ended.succeeded()).as("%s%n%s", commands, ended.output()).isTrue();
    return ended.output();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    boolean hasFailed = context.getExecutionException().isPresent();
    try {
      if (hasFailed) {
        sites.forEach(site -> run(site, "status"));
      }
    } finally {
      sites.forEach(ChaosCluster::close);
      networks.ifPresent(HostNetworkNamespaces::close);
      sharedMemory.remove();
    }
    if (!hasFailed) {
      sites.forEach(site ->
          SetupCommand.require(
              List.of("rm", "-rf", "--one-file-system", site.plan().directory().toString()), ""));
    }
  }
}
