package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Managers lose their data directories while a writer runs. Operators type what the program tells
 * them to; no commit is interrupted by that, and afterwards a crashed primary is replaced as ever.
 */
@Tag(RealCluster.SHARING)
class LostManagersIT {

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosCluster cluster;
  private ChaosWriter writer;
  private List<ManagerId> managers;
  private long epoch;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriterWithLongTimeout();
    managers = cluster.plan().managers().stream().map(PlannedManager::id).toList();
    epoch = CLUSTER.epoch();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("nightly")
  void aLostFollowerIsReplacedTwiceInARow() throws IOException {
    ManagerId leader = leader();
    ManagerId lost = managers.stream().filter(m -> !m.equals(leader)).findFirst().orElseThrow();
    for (int i = 0; i < 2; i++) {
      lose(lost);
      awaitWaiting(lost);
      awaitOutput("managers", "primacy managers replace " + lost);
      assertThat(run("managers", "replace", lost.name()))
          .contains(lost + " takes part in the group again");
    }
    requireNothingHappened();
    assertThat(run("managers", "replace", lost.name())).contains("nothing was done");
  }

  @Test
  @Tag("nightly")
  void aManagerWithADamagedSnapshotIsReplaced() throws IOException {
    ManagerId damaged = managers.getFirst();
    cluster.killManager(damaged);
    try (Stream<Path> files = Files.walk(directory(damaged).resolve("raft"))) {
      Path snapshots = files.filter(file -> file.endsWith("sm")).findFirst().orElseThrow();
      Files.createFile(snapshots.resolve("snapshot.1_999999"));
    }
    cluster.startManager(damaged);
    awaitWaiting(damaged);
    awaitOutput("managers", "is damaged", "primacy managers replace " + damaged);
    assertThat(run("managers", "replace", damaged.name()))
        .contains("takes part in the group again");
    requireNothingHappened();
  }

  /** A majority of which one member has forgotten its votes decides about the next failover. */
  @Test
  void aLostLeaderIsReplacedAndCountsForTheNextFailover() throws IOException {
    ManagerId lost = leader();
    lose(lost);
    awaitWaiting(lost);
    assertThat(run("managers", "replace", lost.name())).contains("takes part in the group again");
    requireNothingHappened();
    ManagerId other = managers.stream().filter(m -> !m.equals(lost)).findFirst().orElseThrow();
    cluster.killManager(other);
    requireFailover();
    cluster.startManager(other);
  }

  @Test
  void whereTwoAreLostANewGroupTakesOverWhatTheAgentsKeep() throws IOException {
    // This needs a higher feature level than an empty group has.
    var _ = run("config", "set", "parameters_standby.work_mem=77MB");
    lose(managers.get(0), managers.get(2));
    awaitWaiting(managers.get(0), managers.get(2));
    awaitOutput(
        "status",
        "no failover possible",
        "The managers have no leader: 1 of 3 take part",
        "primacy managers recover");
    assertThat(run("managers", "recover", "--yes")).contains("failovers are possible again");
    assertThat(run("config", "unset", "parameters_standby")).contains("work_mem: 77MB");
    requireNothingHappened();
    requireFailover();
  }

  @Test
  @Tag("nightly")
  void whereAllAreLostTheyBeginNothingByThemselves() throws IOException {
    String nearlyTooLong = "x".repeat(ConfigurationEdit.MAX_BYTES - 1000);
    run("config", "set", "parameters.app.text=" + nearlyTooLong);
    String configuration = run("config", "show");
    lose(managers.toArray(ManagerId[]::new));
    awaitLeaderWithoutRecord();
    awaitOutput(
        "status", "these managers have lost the cluster's state", "primacy managers recover");
    assertThat(Run.of(cluster, "cluster", "create", cluster.plan().cluster().name()).exit())
        .as("the name is not free")
        .isNotZero();
    assertThat(run("managers", "recover", "--yes")).contains("failovers are possible again");
    requireNothingHappened();
    assertThat(run("config", "show")).isEqualTo(configuration);
    run("config", "unset", "parameters.app.text");
    requireFailover();
  }

  @Test
  @Tag("nightly")
  void aPauseIsRecoveredToo() throws IOException {
    run("pause");
    lose(managers.toArray(ManagerId[]::new));
    awaitLeaderWithoutRecord();
    assertThat(run("managers", "recover", "--yes"))
        .contains("primacy resume")
        .doesNotContain("failovers are possible again");
    assertThat(run("resume")).contains("the pause has ended");
    requireNothingHappened();
  }

  /** Their directories were on a disk that comes back when others have long taken over. */
  @Test
  @Tag("nightly")
  void managersThatComeBackLaterAreRefused() throws IOException {
    managers.forEach(cluster::killManager);
    for (ManagerId manager : managers) {
      Files.move(directory(manager), away(manager));
      cluster.startManager(manager);
    }
    awaitLeaderWithoutRecord();
    assertThat(run("managers", "recover", "--yes")).contains("failovers are possible again");

    ManagerId first = managers.getFirst();
    bringBack(first);
    awaitWaiting(first);
    awaitOutput("managers", "belong to a group that was formed later");
    requireNothingHappened();

    managers.stream().skip(1).forEach(this::bringBack);
    cluster.killManager(first);
    cluster.startManager(first);
    var _ =
        cluster.await(
            "the old group to hear all agents",
            RealCluster.SOON,
            s ->
                s.getLostCount() == 1
                    && s.getLost(0).getNodesCount() == 3
                    && LocalCluster.findLeader(s).isPresent());
    requireNothingHappened();
    assertThat(run("managers", "recover", "--yes")).contains("failovers are possible again");
    requireNothingHappened();
    requireFailover();
  }

  /** After a power cut, a volume may be mounted when its manager already runs. */
  @Test
  void aDirectoryThatIsMountedLateIsUsedWithoutARestart() throws IOException {
    ManagerId late = managers.getFirst();
    cluster.killManager(late);
    Files.move(directory(late), away(late));
    cluster.startManager(late);
    awaitWaiting(late);
    Files.move(away(late), directory(late), StandardCopyOption.REPLACE_EXISTING);
    awaitWaiting();
    requireNothingHappened();
  }

  private String run(String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as("%s", run).isZero();
    return String.join("\n", run.out());
  }

  /**
   * Each manager notices by itself that another one is back, so their answers differ for a moment.
   */
  private void awaitOutput(String command, String... words) {
    await().atMost(RealCluster.SOON).untilAsserted(() -> assertThat(run(command)).contains(words));
  }

  private void awaitLeaderWithoutRecord() {
    cluster.await(
        "the lost cluster",
        RealCluster.SOON,
        s ->
            s.getLostCount() == 1
                && LocalCluster.findLeader(s)
                    .filter(m -> m.name().equals(s.getAnsweredBy()))
                    .isPresent());
  }

  private ManagerId leader() {
    return LocalCluster.findLeader(cluster.fetchStatus().orElseThrow()).orElseThrow();
  }

  private void lose(ManagerId... lost) throws IOException {
    for (ManagerId manager : lost) {
      cluster.killManager(manager);
    }
    for (ManagerId manager : lost) {
      DirectoryTree.remove(directory(manager));
      cluster.startManager(manager);
    }
  }

  private Path directory(ManagerId manager) {
    return cluster.plan().managers().stream()
        .filter(m -> m.id().equals(manager))
        .map(PlannedManager::dataDir)
        .findFirst()
        .orElseThrow();
  }

  private Path away(ManagerId manager) {
    return directory(manager).resolveSibling("away");
  }

  private void bringBack(ManagerId manager) {
    cluster.killManager(manager);
    try {
      DirectoryTree.remove(directory(manager));
      Files.move(away(manager), directory(manager));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    cluster.startManager(manager);
  }

  private void awaitWaiting(ManagerId... waiting) {
    Predicate<ManagerStatus> waits = m -> m.getRole() == ManagerRole.MANAGER_ROLE_WAITING;
    cluster.await(
        "managers that take no part",
        RealCluster.SOON,
        s -> s.getManagersList().stream().filter(waits).count() == waiting.length);
  }

  /** Commits continued, and the primary was not replaced. */
  private void requireNothingHappened() {
    int before = writer.countAcknowledged();
    await().atMost(RealCluster.SOON).until(() -> writer.countAcknowledged() > before + 300);
    assertThat(writer.gaps()).isEmpty();
    assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
  }

  private void requireFailover() {
    var _ = CLUSTER.awaitSteady();
    NodeId old = cluster.findPrimary();
    var _ = cluster.server(old).kill();
    assertThat(writer.awaitMore(300, RealCluster.SOON)).isTrue();
    cluster.await(
        "another primary",
        RealCluster.SOON,
        s -> s.getClustersCount() == 1 && !s.getClusters(0).getPrimary().equals(old.name()));
    assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch + 1);
  }
}
