package dev.primacy.chaos;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.SiteStatus;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.operatorclient.CommandFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The life of a standby cluster that Patroni has made: adopted, maintained, released and promoted.
 */
@Tag("nightly")
class StandbyClusterAdoptionIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.withTls(3).withoutServers();

  private static final List<NodeId> NODES =
      List.of(new NodeId("n1"), new NodeId("n2"), new NodeId("n3"));
  private static final String SLOTS =
      "select slot_name, active from pg_replication_slots order by 1";
  private static final String CATALOG =
      "select array(select rolname from pg_roles), array(select datname from pg_database)";

  private final ChaosCluster cluster = CLUSTER.cluster();
  private final PatroniStandbySite site;

  StandbyClusterAdoptionIT() throws IOException {
    site = new PatroniStandbySite(cluster);
  }

  @Test
  void aStandbyClusterOfPatroniIsAdoptedMaintainedAndPromoted() throws IOException {
    try (site) {
      site.startSource();
      site.startPatroni();
      awaitNewRowEverywhere();
      String catalog = site.executeAtSource(CATALOG);
      List<Long> postmasters = listPostmasters();
      observe();
      adopt();
      run(0, "config set demo --yes source.hosts=" + site.formatSourceHosts());
      site.failSourceOver();
      awaitFollowing();
      assertThat(sql(findLeader(), "show primary_conninfo")).contains("verify-full");
      assertThat(listPostmasters()).isEqualTo(postmasters);

      refuseOtherCommands();
      pause();
      restart();
      releaseAndAdopt();
      joinWithOwnData();
      adoptWithOnlyTheArchive();
      assertThat(site.executeAtSource(CATALOG)).isEqualTo(catalog);
      promote();
    }
  }

  private void observe() throws IOException {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    List<Path> files = List.of(site.importNode(0), site.importNode(1), site.importNode(2));
    run(0, "cluster create demo --adopt");
    NODES.forEach(cluster::startAgent);
    awaitStreaming();
    assertThat(run(1, "adopt --yes")).contains("Patroni", "config set demo source.hosts=");
    site.stopPatroni();
    run(0, "config set demo --yes source.hosts=" + site.formatSourceHosts());
    assertThat(run(1, "adopt --yes")).contains("config set demo source.slot=west");
    run(0, "config apply demo --yes --file " + files.getFirst());
    run(0, "config set demo --yes failover.delay=2s");
    run(0, "status");
    awaitNoProblem();
  }

  private void adopt() {
    assertThat(run(0, "adopt --yes --wait 40s")).contains("adopted as a standby cluster");
    awaitFollowing();
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(sql(findLeader(), SLOTS).lines())
                .hasSize(2)
                .allMatch(slot -> slot.matches("primacy_n.\\|t")));
  }

  private void refuseOtherCommands() {
    for (String command :
        List.of("switchover", "failover --to n2", "backup verify", "resume --primary n2")) {
      assertThat(run(1, command)).contains("standby cluster").hasLineCount(1);
    }
    assertThat(run(1, "config set demo initdb.encoding=LATIN1 --yes")).contains("exists already");
    assertThat(run(1, "cluster delete demo --yes")).contains("agents are connected");
    assertThat(run(1, "config unset demo source --yes")).contains("needs its source");
    assertThat(run(0, "dsn")).contains("is a standby cluster");
  }

  private void pause() {
    NodeId first = findLeader();
    run(0, "pause --node " + first);
    await().atMost(RealCluster.SOON).until(() -> !findLeader().equals(first));
    awaitNewRowEverywhere();
    run(0, "resume --node " + first);
    awaitFollowing();

    run(0, "pause");
    new HandMadeCluster(cluster).pgCtl(first, "promote");
    sql(first, "set synchronous_commit = local; create table by_hand ()");
    assertThat(run(1, "resume")).contains(first + " runs as a primary", "primacy release");
    run(0, "resume --discard " + first);
    run(0, "reinit --yes --wait 60s " + first);
    assertThat(run(0, "history")).contains("consent: primacy reinit");
    awaitFollowing();
  }

  private void restart() {
    run(0, "reinit --yes --wait 60s " + findLeader());
    awaitFollowing();
    assertThat(run(0, "config set demo parameters.shared_buffers=20MB --yes"))
        .contains("a restart is needed");
    run(0, "reload");
    run(0, "restart --rolling --yes --wait 40s");
    assertThat(NODES).map(node -> sql(node, "show shared_buffers")).containsOnly("20MB");
    awaitFollowing();
  }

  private void releaseAndAdopt() {
    List<Long> postmasters = listPostmasters();
    run(0, "release --yes --wait 40s");
    awaitFollowing();
    assertThat(NODES).map(node -> sql(node, SLOTS)).containsOnly("");
    adopt();
    assertThat(listPostmasters()).isEqualTo(postmasters);
    awaitNoProblem();
  }

  private void joinWithOwnData() throws IOException {
    List<Long> postmasters = listPostmasters();
    NodeId node = findLeader();
    cluster.killAgent(node);
    run(0, "remove-node --yes demo " + node);
    DirectoryTree.remove(cluster.plan().node(node).stateDir());
    cluster.startAgent(node);
    awaitStreaming();
    adopt();
    assertThat(listPostmasters()).isEqualTo(postmasters);
  }

  private void adoptWithOnlyTheArchive() {
    run(
        0,
        "config set demo --yes source.archive=true",
        "backup.restore_command=cp " + site.archive() + "/%f %p");
    run(0, "config unset demo --yes source.hosts");
    await().atMost(RealCluster.SOON).until(() -> site.executeAtSource(SLOTS).equals("west|f"));
    run(0, "restart --yes --wait 40s --node " + findLeader());
    awaitNewRowEverywhere();
    run(0, "release --yes --wait 40s");
    awaitNewRowEverywhere();
    assertThat(run(0, "adopt --yes --wait 40s")).contains("adopted as a standby cluster");
    awaitNewRowEverywhere();
    run(0, "config set demo --yes source.archive=false source.hosts=" + site.formatSourceHosts());
    awaitFollowing();
  }

  private void promote() {
    String rows = site.executeAtSource("select count(*) from t");
    site.stopSource();
    await().atMost(RealCluster.SOON).until(() -> fetchSite().getSourcePrimary().isEmpty());
    run(0, "site promote --yes");
    assertThat(CLUSTER.awaitSteady().getDurability().getRequired()).isOne();
    assertThat(
            sql(
                CLUSTER.primary(),
                "select count(*) from t; insert into t default values; show synchronous_standby_names"))
        .startsWith(rows + "\nANY 1 (");
  }

  /** The certificates of a local cluster are so short-lived that the check always names them. */
  private void awaitNoProblem() {
    await()
        .atMost(RealCluster.SOON)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "check").out())
                .isNotEmpty()
                .filteredOn(line -> !line.contains("archive nothing")) // only the source archives
                .noneMatch(line -> line.startsWith("problem") && !line.contains(" expires in ")));
  }

  private void awaitFollowing() {
    awaitNewRowEverywhere();
    awaitStreaming();
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> assertThat(site.executeAtSource(SLOTS)).isEqualTo("west|t"));
  }

  private void awaitNewRowEverywhere() {
    String row = site.executeAtSource("insert into t default values returning n");
    site.executeAtSource("select pg_switch_wal()");
    NODES.forEach(node ->
        await()
            .atMost(RealCluster.RECOVERY_TIMEOUT)
            .pollInterval(Duration.ofMillis(500))
            .ignoreException(CommandFailure.class)
            .until(() -> sql(node, "select max(n) from t").equals(row)));
  }

  private void awaitStreaming() {
    cluster.await(
        "three streams",
        RealCluster.SOON,
        status ->
            status.getClustersList().stream()
                    .flatMap(c -> c.getNodesList().stream())
                    .filter(node -> node.getState() == NODE_STATE_STREAMING)
                    .count()
                == NODES.size());
  }

  private NodeId findLeader() {
    return new NodeId(fetchSite().getStandbyLeader());
  }

  private SiteStatus fetchSite() {
    return cluster
        .await("a status", RealCluster.SOON, status -> status.getClustersCount() > 0)
        .getClusters(0)
        .getSite();
  }

  private List<Long> listPostmasters() {
    return NODES.stream()
        .map(node -> cluster.server(node).findPostmaster().orElseThrow().pid())
        .toList();
  }

  private String sql(NodeId node, String statement) {
    return cluster.server(node).executeSql(statement);
  }

  private String run(int exit, String command, String... more) {
    Run run =
        Run.of(
            cluster,
            Stream.concat(Stream.of(command.split(" ")), Stream.of(more)).toArray(String[]::new));
    String said =
        Stream.concat(run.out().stream(), run.err().stream()).collect(Collectors.joining("\n"));
    System.out.printf("$ primacy %s%n%s%n", command, said);
    assertThat(run.exit()).as(said).isEqualTo(exit);
    return said;
  }
}
