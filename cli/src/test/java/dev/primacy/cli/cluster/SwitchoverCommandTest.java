package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.api.v1.WriteGap;
import dev.primacy.cli.command.CommandFixture;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SwitchoverCommandTest extends CommandFixture {

  @Test
  void tellsTheOutcomeWithItsTime() {
    assertThat(run("switchover", "--to", "n1", "--yes")).isZero();
    assertThat(out()).isEqualTo("n2 -> n1: done in 310 ms, epoch 3\n");
    assertThat(err().lines())
        .containsExactly(
            "primacy: operation 40 has started: switchover n2 -> n1",
            "primacy: n2 now rejoins as a standby; to wait for that: primacy check orders --wait 2min --while-advancing");
  }

  @Test
  void onlyShowsWhatWouldBlockIt() {
    assertThat(run("switchover", "--dry-run")).isZero();
    assertThat(out()).isEqualTo("ok  n1 streams from the primary\n");
    assertThat(err()).contains("would move the primary from n2 to n1; nothing was changed");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void warnsWithoutRefusing() {
    manager.warn("1 running base backups of n2 will be aborted");
    assertThat(run("switchover", "--dry-run")).isZero();
    assertThat(out())
        .isEqualTo(
            "ok  n1 streams from the primary\n!!  1 running base backups of n2 will be aborted\n");
    assertThat(run("switchover", "--to", "n1", "--yes")).isZero();
    assertThat(err()).contains("primacy: warning: 1 running base backups of n2 will be aborted");
    assertThat(manager.acceptedRequests()).isEqualTo(1);
  }

  @Test
  void warnsBeforeItAsks() {
    manager.warn("1 running base backups of n2 will be aborted");
    assertThat(run("switchover", "--to", "n1")).isEqualTo(2);
    assertThat(err())
        .startsWith("primacy: warning: 1 running base backups")
        .contains("needs --yes");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void requestsNothingWhereSomethingBlocksIt() {
    manager.hinder("n1 does not stream from the primary");

    assertThat(run("switchover", "--to", "n1", "--yes", "--wait", "0")).isEqualTo(1);
    assertThat(out()).isEqualTo("NO  n1 does not stream from the primary\n");
    assertThat(err()).endsWith("primacy: n1 cannot replace n2 as primary now; nothing was done\n");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void asksBeforehandAndSaysHowNotToBeAskedWhereNobodyIsThere() {
    assertThat(run("switchover", "--to", "n1")).isEqualTo(2);
    assertThat(err())
        .isEqualTo("primacy: nothing was done: without a terminal, this command needs --yes\n");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void isDoneWhereTheTargetIsThePrimaryAlready() {
    assertThat(run("switchover", "--to", "n2", "--yes")).isZero();
    assertThat(out()).isEqualTo("n2 is already primary; nothing was done\n");
    assertThat(manager.acceptedRequests()).isZero();
  }

  @Test
  void anAbortIsAFailureWithItsReason() {
    manager.endWith(Outcome.OUTCOME_ABORTED);
    assertThat(run("switchover", "--to", "n1", "--yes")).isEqualTo(1);
    assertThat(out()).isEqualTo("n2 -> n1: aborted: n2 did not stop in time\n");
    assertThat(err()).contains("n2 is primary again, and takes writes", "primacy explain");
  }

  @Test
  void anEarlyAbortSaysThatThePrimaryWasNotStopped() {
    manager.abortBeforeTheStop();
    assertThat(run("switchover", "--to", "n1", "--yes")).isEqualTo(1);
    assertThat(err()).contains("n2 stays primary, and was not stopped");
  }

  @Test
  void goesOnWithoutWhoDoesNotWaitAndSaysItsNumber() {
    manager.endWith(Outcome.OUTCOME_UNDER_WAY);
    assertThat(run("switchover", "--to", "n1", "--yes", "--wait", "0")).isEqualTo(4);
    assertThat(err()).contains("operation 40 is still in progress");
  }

  @Test
  void aRefusalIsOneLine() {
    manager.refuse(Refusal.Reason.UNKNOWN_NODE, "no node 'n9' in orders; known: [n1, n2, n3]");
    assertThat(run("switchover", "--to", "n9", "--yes")).isEqualTo(1);
    assertThat(err()).hasLineCount(1).contains("no node 'n9'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--yes", "--dry-run"})
  void doesNotWaitForWhatOnlyAnOperatorCanEnd(String mode) {
    manager.hinderForGood("n1 streams from another standby");
    assertThat(run("switchover", mode, "--wait", "1")).isEqualTo(1);
    assertThat(out()).isEqualTo("NO  n1 streams from another standby\n");
    assertThat(err()).doesNotContain("waiting");
  }

  @ParameterizedTest
  @CsvSource({"--yes, 1", "--dry-run, 0"})
  void waitsForATargetThatIsAboutToStream(String mode, int begun) throws Exception {
    manager.hinder("n1 does not stream from the primary");
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(
            () -> run("switchover", "--to", "n1", mode), Thread::startVirtualThread);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> manager.lastRequest().contains("from: \"n2\""));

    manager.hinder("");

    assertThat(exit.get()).isZero();
    assertThat(err()).contains("waiting for up to 60 s: n1 does not stream");
    assertThat(manager.acceptedRequests()).isEqualTo(begun);
  }

  @Test
  void waitsWhileTheTargetPrewarmsAndGoesOnIfThatFails() throws Exception {
    var cache =
        CacheStatus.newBuilder().setRequest(1).setDoneBytes(1L << 30).setTotalBytes(4L << 30);
    manager.reportCache(cache.setWarming(true));
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(() -> run("switchover", "--yes"), Thread::startVirtualThread);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> err().contains("n1 prewarms its cache: 1.0 GB of 4.0 GB"));
    assertThat(manager.acceptedRequests()).isZero();
    manager.reportCache(cache.setWarming(false).setProblem("no answer"));
    assertThat(exit.get()).isZero();
    assertThat(err()).contains("may be slow at first: no answer");
    assertThat(manager.acceptedRequests()).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({"switchover --yes, 1", "switchover --yes --to n1, 0"})
  void replacesATargetThatDiesWhilePrewarmingUnlessItWasNamed(String command, int begun)
      throws Exception {
    var cache = CacheStatus.newBuilder().setRequest(1).setTotalBytes(1L << 30);
    manager.reportCache(cache.setWarming(true));
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(() -> run(command.split(" ")), Thread::startVirtualThread);
    await().atMost(Duration.ofMinutes(1)).until(() -> err().contains("n1 prewarms its cache"));
    manager.loseTarget();
    manager.reportCache(cache.setWarming(false));
    assertThat(exit.get()).isEqualTo(1 - begun);
    assertThat(manager.acceptedRequests()).isEqualTo(begun);
  }

  @Test
  void prewarmingEndsWithItsPartOfTheBudget() {
    manager.reportCache(CacheStatus.newBuilder().setWarming(true).setTotalBytes(1L << 30));
    assertThat(run("switchover", "--yes", "--wait", "1")).isZero();
    assertThat(err()).contains("n1 has used up its time for prewarming");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a pass has ended,         n1, false, '',        1, true",
    "another standby is warm,  n3, false, '',        1, false",
    "its pass still runs,      n1, true,  '',        1, false",
    "its pass has failed,      n1, false, no answer, 1, false",
    "it has had no pass,       n1, false, '',        0, false"
  })
  void onlyAWarmTargetPrewarmsForAtMostTenSeconds(
      String name, String node, boolean warming, String problem, long bytes, boolean isLimited) {
    ClusterStatus.Builder status = ClusterStatus.newBuilder();
    status
        .addNodesBuilder()
        .setName(node)
        .getDetailsBuilder()
        .getCacheBuilder()
        .setWarming(warming)
        .setProblem(problem)
        .setTotalBytes(bytes);

    Deadline end =
        SwitchoverRequests.limitIfWarm(Deadline.after(Duration.ofHours(1)), status.build(), "n1");

    assertThat(end.remaining().toSeconds() <= 10).isEqualTo(isLimited);
  }

  @Test
  void showsThePhaseAndOutlastsItsBudgetWhileThePrimaryStops() throws Exception {
    manager.waitFor(NoActionReason.NO_ACTION_REASON_WAITING_FOR_PRIMARY_TO_STOP);
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(
            () -> run("switchover", "--yes", "--wait", "1"), Thread::startVirtualThread);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> exit.isDone() || err().contains("the old primary is being stopped"));
    manager.endWith(Outcome.OUTCOME_CONFIRMED);
    assertThat(exit.get()).isZero();
  }

  @Test
  void skipsThePrewarmingThatStatusShows() {
    manager.reportCache(CacheStatus.newBuilder().setWarming(true).setTotalBytes(1L << 30));
    assertThat(run("switchover", "--yes", "--no-prewarm")).isZero();
    assertThat(err()).doesNotContain("prewarm");
    run("status");
    assertThat(out()).contains("n1 prewarms its cache");
  }

  @ParameterizedTest
  @CsvSource({
    "switchover --yes, false, 0",
    "switchover --yes, true, 1",
    "switchover --yes --accept backup_running, false, 1"
  })
  void stopsAfterPrewarmingForABackupThatWasNeitherShownNorAccepted(
      String command, boolean wasShown, int begun) throws Exception {
    if (wasShown) {
      manager.warn("a backup will be aborted");
    }
    var cache = CacheStatus.newBuilder().setRequest(1).setTotalBytes(1L << 30);
    manager.reportCache(cache.setWarming(true));
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(() -> run(command.split(" ")), Thread::startVirtualThread);
    await().atMost(Duration.ofMinutes(1)).until(() -> err().contains("n1 prewarms its cache"));
    manager.warn("a backup will be aborted");
    manager.reportCache(cache.setWarming(false));
    assertThat(exit.get()).isEqualTo(1 - begun);
    assertThat(manager.acceptedRequests()).isEqualTo(begun);
  }

  @Test
  @Timeout(100)
  void cancelsForABackupThatBeginsDuringTheCheckpoint() {
    manager.beginBackupDuringTheCheckpoint();
    assertThat(run("switchover", "--yes")).isEqualTo(1);
    assertThat(out()).contains("aborted");
    assertThat(err())
        .contains("a new warning: a backup will be aborted", "--accept backup_running");
  }

  @ParameterizedTest
  @CsvSource({"switchover --yes, 0", "switchover --yes --accept shutdown_checkpoint, 1"})
  void stopsAfterPrewarmingIfWritesWouldNowWaitForAShutdownCheckpoint(String command, int begun)
      throws Exception {
    WriteGap.Builder gap = WriteGap.newBuilder().setMillis(1000);
    manager.announce(gap.build());
    var cache = CacheStatus.newBuilder().setRequest(1).setTotalBytes(1L << 30);
    manager.reportCache(cache.setWarming(true));
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(() -> run(command.split(" ")), Thread::startVirtualThread);
    await().atMost(Duration.ofMinutes(1)).until(() -> err().contains("n1 prewarms its cache"));
    manager.announce(gap.setShutdownCheckpoint(true).build());
    manager.reportCache(cache.setWarming(false));
    assertThat(exit.get()).isEqualTo(1 - begun);
    assertThat(manager.acceptedRequests()).isEqualTo(begun);
  }

  @Test
  void aPauseThatMovesThePrimaryNamesTheWriteGapAndTheSettingsThatChange() {
    manager.announce(WriteGap.newBuilder().setMillis(1000).setShutdownCheckpoint(true).build());
    manager.warn(DiagnosticCode.SETTINGS_DIFFER.create("ALTER SYSTEM has given work_mem", "set"));

    var _ = run("pause", "orders", "--node", "n2", "--wait", "1");

    assertThat(err()).contains("plus a shutdown checkpoint", "ALTER SYSTEM has given work_mem");
  }

  @Test
  void saysBeforeAndAfterwardsThatTheClusterLacksASpare() {
    SwitchoverResponse.Builder plan = SwitchoverResponse.newBuilder().setNoFailoverAfterwards(true);
    plan.getWriteGapBuilder().setMillis(1000);
    plan.getReplayAfterwardsBuilder().setBytes(3L << 30).setWrittenInMillis(240_000);
    manager.announce(plan.build());

    assertThat(run("switchover", "--yes")).isZero();

    assertThat(err())
        .containsSubsequence(
            "afterwards n2 replays 3",
            "less than the 4 min",
            "has started",
            "n2 now rejoins as a standby, and no failover is possible until then");
  }
}
