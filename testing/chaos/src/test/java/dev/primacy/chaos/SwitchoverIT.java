package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ServerProcesses;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests switchovers that fail at each step before the choice. The command must name the step, the
 * cluster must have a primary afterwards, and no commit may be lost.
 */
@Tag(RealCluster.SHARING)
class SwitchoverIT {

  private static final Duration SOON = RealCluster.SOON;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosCluster cluster;
  private ChaosWriter writer;
  private NodeId old;
  private NodeId next;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriterWithLongTimeout();
    old = cluster.findPrimary();
    next = CLUSTER.testbed().standby(_ -> true);
    cluster.server(old).executeSql("checkpoint"); // an earlier test may have left it busy
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("basic")
  void theOldPrimaryFollowsTheNewOne() {
    // Both agents have looked: one that had not would be a warning itself.
    await().atMost(SOON).until(() -> cluster.wouldSwitchover(next).getWarningsCount() == 0);
    try (var _ = new AlarmWatch(cluster)) {
      cluster.startSwitchover(next);
      assertThat(writer.awaitGap(0, SOON)).isPresent();
      assertThat(CLUSTER.awaitSteady().getPrimary()).isEqualTo(next.name());
    }
    OperationRecord operation = CLUSTER.operation();
    assertThat(operation.getOutcome()).isEqualTo(Outcome.OUTCOME_CONFIRMED);
    assertThat(operation.getPlanned().getFrom()).isEqualTo(old.name());
    assertThat(operation.getChoice().getCompletenessList().stream().map(c -> c.getKind()))
        .containsExactly(CompletenessKind.COMPLETENESS_KIND_FINAL_POSITION);
  }

  @Test
  void aBusyPrimaryStopsWithoutACheckpointAndFollowsWithoutARewind() throws IOException {
    Path log = cluster.plan().node(old).stateDir().resolve("postgresql.log");
    cluster
        .server(old)
        .executeSql("select pg_logical_emit_message(true, 'x', repeat('x', 17 << 20))");
    int logged = DurableFiles.read(log).orElseThrow().length();
    List<String> rebuilds = listRebuilds();

    Run run = Run.of(cluster, "switchover", "--to", next.name(), "--yes");

    assertThat(run.exit()).as("%s", run).isZero();
    assertThat(CLUSTER.awaitSteady().getPrimary()).isEqualTo(next.name());
    assertThat(CLUSTER.operation().hasProblem()).isFalse();
    assertThat(DurableFiles.read(log).orElseThrow().substring(logged))
        .contains("immediate shutdown request")
        .doesNotContain("checkpoint starting");
    assertThat(listRebuilds()).isEqualTo(rebuilds);
  }

  private List<String> listRebuilds() {
    return Run.of(cluster, "history").out().stream().filter(l -> l.contains("diverged")).toList();
  }

  @Test
  void theNextLeaderOfTheManagersFinishesIt() {
    ManagerId leader = CLUSTER.testbed().leader();
    cluster.startSwitchover(next);
    cluster.killManager(leader);
    assertThat(writer.awaitGap(0, SOON)).isPresent();
    cluster.startManager(leader);
    assertThat(CLUSTER.awaitSteady().getPrimary()).isEqualTo(next.name());
  }

  @Test
  @Tag("nightly")
  void aTargetThatDiesBeforeTheStopCostsNothing() {
    long epoch = CLUSTER.epoch();
    Run run;
    try (FrozenProcesses _ = freezeCheckpointer()) {
      CompletableFuture<Run> command = requestSwitchover();
      awaitPhase(Phase.PHASE_PREPARING_SWITCHOVER);
      cluster.killHost(next);
      run = command.join();
    }
    cluster.startAgent(next);
    assertAborted(run);
    assertThat(cluster.findPrimary()).isEqualTo(old);
    assertThat(CLUSTER.epoch()).isEqualTo(epoch);
    assertThat(writer.gaps()).isEmpty();
  }

  @Test
  @Tag("nightly")
  void aSwitchoverThatHangsBecomesAProblem() {
    CompletableFuture<Run> command;
    try (FrozenProcesses _ = freezeCheckpointer()) {
      command = requestSwitchover();
      awaitWaitOfManagers(true);
      awaitWaitOfManagers(false);
    }
    assertThat(command.join().exit()).isZero();
  }

  private void awaitWaitOfManagers(boolean isExpected) {
    var _ =
        cluster.await(
            "managers_wait with expected=" + isExpected,
            SOON,
            status ->
                status.getClusters(0).getPhase() == Phase.PHASE_PREPARING_SWITCHOVER
                    && Diagnostics.listAll(status).stream()
                        .filter(DiagnosticCode.MANAGERS_WAIT::matches)
                        .anyMatch(found -> found.getExpected() == isExpected));
  }

  @Test
  @Tag("nightly")
  void aFrozenSessionOnlyDelaysTheSwitchoverAndIsNamed() throws SQLException {
    Run run;
    try (FrozenSession _ = new FrozenSession(writer)) {
      run = Run.ofProcess(cluster, "switchover", "--to", next.name(), "--yes");
    }
    assertThat(run.exit()).isZero();
    assertThat(CLUSTER.awaitSteady().getPrimary()).isEqualTo(next.name());
    await()
        .atMost(SOON)
        .untilAsserted(() ->
            assertThat(Run.of(cluster, "explain").out())
                .anyMatch(line -> line.contains("held up by")));
    assertThat(writer.awaitGap(0, SOON)).isPresent();
  }

  @Test
  void aTargetThatDiesAfterTheStopIsNotWaitedFor() throws SQLException {
    ProcessHandle postmaster = cluster.server(old).findPostmaster().orElseThrow();
    Run run;
    try (FrozenSession session = new FrozenSession(writer)) {
      CompletableFuture<Run> command = requestSwitchover();
      try (session) {
        awaitPhase(Phase.PHASE_STOPPING_PRIMARY);
        var _ = cluster.freezeAgent(next); // for ever: what it would have said comes too late
      }
      await()
          .atMost(SOON)
          .until(() -> cluster.server(old).findPostmaster().filter(postmaster::equals).isEmpty());
      cluster.killHost(next);
      run = command.join();
    }
    cluster.startAgent(next);
    assertAborted(run);
    assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(next.name());
    assertThat(writer.awaitGap(0, SOON)).isPresent();
  }

  private CompletableFuture<Run> requestSwitchover() {
    return Run.inBackground(cluster, "switchover", "--to", next.name(), "--yes");
  }

  /**
   * It writes the checkpoint before the stop: without it the move waits. Frozen as it sleeps: at
   * work it may hold a lock that every commit needs.
   */
  private FrozenProcesses freezeCheckpointer() {
    return await().atMost(SOON).until(this::freezeSleeper, Optional::isPresent).orElseThrow();
  }

  private Optional<FrozenProcesses> freezeSleeper() {
    FrozenProcesses frozen =
        FrozenProcesses.of(ServerProcesses.list(cluster.server(old), "checkpointer"));
    boolean isCaught = false;
    try {
      isCaught = checkpointerSleeps();
      return isCaught ? Optional.of(frozen) : Optional.empty();
    } finally {
      if (!isCaught) {
        frozen.close();
      }
    }
  }

  private boolean checkpointerSleeps() {
    String event =
        cluster
            .server(old)
            .executeSql(
                "select wait_event from pg_stat_activity where backend_type = 'checkpointer'");
    return List.of("CheckpointerMain", "CheckpointWriteDelay").contains(event);
  }

  private void awaitPhase(Phase phase) {
    var _ = cluster.await(phase.name(), SOON, s -> s.getClusters(0).getPhase() == phase);
  }

  private void assertAborted(Run run) {
    System.out.println(String.join("\n", run.out()) + "\n" + run.sentence());
    assertThat(run.exit()).isEqualTo(1);
    assertThat(run.out()).anyMatch(line -> line.contains(old + " -> " + next + ": aborted: "));
    assertThat(run.sentence()).contains("the switchover failed");
    OperationRecord operation = CLUSTER.operation();
    assertThat(operation.getOutcome()).isEqualTo(Outcome.OUTCOME_ABORTED);
    assertThat(operation.hasProblem()).isTrue();
  }
}
