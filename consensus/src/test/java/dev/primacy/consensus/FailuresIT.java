package dev.primacy.consensus;

import static dev.primacy.consensus.storage.TestGroup.answer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.SubmissionResult.Applied;
import dev.primacy.consensus.SubmissionResult.NotLeading;
import dev.primacy.consensus.SubmissionResult.Proof;
import dev.primacy.consensus.SubmissionResult.Unknown;
import dev.primacy.consensus.ratis.RatisLog;
import dev.primacy.consensus.storage.RaftDirectory.OpenResult;
import dev.primacy.consensus.storage.SnapshotFiles;
import dev.primacy.consensus.storage.TestGroup;
import dev.primacy.core.id.ManagerId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a group promises while members stop, fall behind, lie or cannot read. */
final class FailuresIT {

  @TempDir private Path directory;

  @Test
  @Tag("basic")
  void whenTheLeaderGoesAnotherLeadsAndNothingIsLost() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).startAll()) {
      group.add(5);
      String first = group.leader();
      long term = group.get(first).log().status().term();

      group.stop(first);

      String second = group.leader();
      assertThat(second).isNotEqualTo(first);
      assertThat(group.add(1))
          .isInstanceOfSatisfying(Applied.class, a -> assertThat(a.term()).isGreaterThan(term));
      group.awaitState(6);
      group.start(first);
      group.awaitState(6);
    }
  }

  @Test
  void aGroupOfFiveGoesOnWithoutTwo() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 5).startAll()) {
      group.add(5);
      group.stop(group.leader());
      group.stop(group.leader());

      assertThat(group.add(1)).isInstanceOf(Applied.class);
      group.awaitState(6);
    }
  }

  @Test
  void theLeadIsHandedOverAndNothingIsLost() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).startAll()) {
      group.add(5);
      ManagerId next = new ManagerId(group.follower());

      GroupChangeResult handover = group.handOver(next);

      assertThat(handover).isEqualTo(new GroupChangeResult.Done());
      assertThat(group.leader()).isEqualTo(next.name());
      assertThat(group.add(1)).isInstanceOf(Applied.class);
      group.awaitState(6);
    }
  }

  @Test
  void aHandoverThatCannotBeLeavesTheLeaderInItsPlace() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).startAll()) {
      String leader = group.leader();
      String stopped = group.follower();
      group.stop(stopped);

      assertThat(group.handOver(new ManagerId(stopped)))
          .isInstanceOf(GroupChangeResult.Failed.class);
      assertThat(group.handOver(new ManagerId("stranger")))
          .isInstanceOf(GroupChangeResult.Failed.class);

      assertThat(group.leader()).isEqualTo(leader);
      assertThat(group.add(1)).isInstanceOf(Applied.class);
    }
  }

  /** Ratis would go on answering reads here, with the old state: see the trap in ReplicatedLog. */
  @Test
  void aCutOffLeaderConfirmsNothingWhileTheOthersGoOnWithout() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).startAll()) {
      String old = group.leader();
      RatisLog<Long, Long, Boolean> cutOff = group.get(old).log();
      group.add(5);
      group.awaitState(5);

      group.network().cut(old);
      CompletionStage<SubmissionResult<Boolean>> submitted = cutOff.submit(1000L);
      CompletionStage<SubmissionResult<Proof>> confirmed = cutOff.confirmLeadership();

      String next = group.leaderAmong(group.othersThan(old));
      assertThat(answer(group.get(next).log().submit(1L))).isInstanceOf(Applied.class);
      assertThat(answer(confirmed)).isInstanceOf(Unknown.class);
      // In its log, and only there: it may yet be committed as far as this member can know.
      assertThat(answer(submitted)).isInstanceOf(Unknown.class);
      assertThat(answer(cutOff.confirmLeadership())).isNotInstanceOf(Applied.class);
      assertThat(cutOff.state()).isEqualTo(5);

      group.network().heal();
      group.awaitState(6);
      assertThat(group.get(old).heard().failure).isEmpty();
    }
  }

  /** It would raise the term with each attempt, and depose the leader when it is heard again. */
  @Test
  void aFollowerThatWasCutOffDeposesNobodyWhenItReturns() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).startAll()) {
      String leader = group.leader();
      String follower = group.follower();
      long term = group.get(leader).log().status().term();

      group.network().cut(follower);
      await()
          .atMost(TestGroup.WAIT_TIMEOUT)
          .until(() -> group.get(follower).heard().leader.isEmpty());
      answer(group.get(leader).log().submit(1L));
      group.network().heal();

      group.awaitState(1);
      assertThat(answer(group.get(leader).log().confirmLeadership()))
          .isInstanceOfSatisfying(Applied.class, a -> assertThat(a.term()).isEqualTo(term));
    }
  }

  /** After a long cut, TCP leaves the old connections silent for up to two minutes more. */
  @Test
  void aLeaderClosesSilentConnectionsToAFollower() throws IOException {
    List<Socket> silent = new CopyOnWriteArrayList<>();
    try (TestGroup group = TestGroup.of(directory, 3)) {
      try (ServerSocket port =
          new ServerSocket(group.member("m3").port(), 50, InetAddress.getLoopbackAddress())) {
        Thread.startVirtualThread(
            new FutureTask<>(() -> {
              while (true) {
                silent.add(port.accept());
              }
            }));
        group.start("m1");
        group.start("m2");
        group.add(5);
      }

      group.start("m3");

      await().atMost(Duration.ofMinutes(1)).until(() -> group.get("m3").log().state() == 5);
    } finally {
      for (Socket connection : silent) {
        connection.close();
      }
    }
  }

  @Test
  void aLeaderReconnectsToFollowersThatAnswerHeartbeatsButGetNoEntries() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).startAll()) {
      group.add(1);
      group.awaitState(1);
      group.network().forgetEntryConnections();

      var _ = group.get(group.leader()).log().submit(1L);

      await()
          .atMost(Duration.ofSeconds(40))
          .until(
              () -> Stream.of("m1", "m2", "m3").allMatch(id -> group.get(id).log().state() == 2));
    }
  }

  @Test
  void aManagerStopsBeforeACommandThatItDoesNotKnow() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1", CounterMachine.NEWER);
      group.start("m2", CounterMachine.NEWER);
      group.leader();
      group.start("m3", CounterMachine.RIGHT);
      group.add(5);
      group.awaitState(5);

      assertThat(group.add(5000)).isInstanceOf(Applied.class);

      awaitFailure(group, "m3", "feature level 2");
      assertThat(group.get("m3").log().state()).isEqualTo(5);
      // The state machine reports its failure before Ratis shuts down.
      await().atMost(TestGroup.WAIT_TIMEOUT).until(() -> !group.get("m3").log().status().alive());
      group.stop("m3");
      group.start("m3", CounterMachine.RIGHT);
      awaitFailure(group, "m3", "feature level 2");
      group.stop("m3");
      group.start("m3", CounterMachine.NEWER);
      group.awaitState(5005);
    }
  }

  @Test
  void aDivergedFollowerStops() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3).useTls()) {
      group.start("m1");
      group.start("m2");
      group.leader();
      group.start("m3", CounterMachine.WRONG);

      group.add(5);

      assertOnlyM3Stops(group);
    }
  }

  @Test
  void aDivergedLeaderStopsAloneAndReturnsOnlyAsANewMember() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      group.start("m2");
      group.start("m3", CounterMachine.WRONG);
      makeM3Lead(group);

      group.add(5);

      assertOnlyM3Stops(group);
      assertThat(group.recover("m3")).isInstanceOf(OpenResult.Lost.class);
      assertThat(group.add(group.startNewcomer("m3", 7))).isEqualTo(new GroupChangeResult.Done());
      group.awaitState(6);
      assertThat(group.directory("m3").resolve("diverged")).doesNotExist();
    }
  }

  @Test
  void ofTwoThatDifferNoneLeadsOrStopsUntilTheThirdDecides() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      group.start("m3", CounterMachine.WRONG);
      makeM3Lead(group);
      group.add(5);
      await().atMost(TestGroup.WAIT_TIMEOUT).until(() -> !group.leads("m3"));

      // After a restart, each replays its log to the same state as before.
      group.stopAll();
      group.start("m1");
      group.start("m3", CounterMachine.WRONG);
      await()
          .atMost(TestGroup.WAIT_TIMEOUT)
          .until(() ->
              group.division("m1").getInfo().isLeaderReady()
                  || group.division("m3").getInfo().isLeaderReady());
      for (TestGroup.Running member : List.of(group.get("m1"), group.get("m3"))) {
        assertThat(answer(member.log().submit(100L))).isInstanceOf(NotLeading.class);
        assertThat(answer(member.log().confirmLeadership())).isInstanceOf(NotLeading.class);
        assertThat(member.log().status().role()).isNotEqualTo(LogStatus.Role.LEADER);
        assertThat(member.heard().failure).isEmpty();
      }
      Recorder<Long> diverged = group.get("m3").heard();

      group.start("m2");

      assertOnlyM3Stops(group);
      assertThat(diverged.heard).noneMatch(event -> event.startsWith("leads"));
    }
  }

  /** Raft does not promise that a transfer succeeds. */
  private static void makeM3Lead(TestGroup group) {
    await()
        .atMost(TestGroup.WAIT_TIMEOUT)
        .until(() -> {
          group.handOver(new ManagerId("m3"));
          return group.leader().equals("m3");
        });
  }

  private static void assertOnlyM3Stops(TestGroup group) {
    awaitFailure(group, "m3", "diverged");
    assertThat(group.leads("m3")).isFalse();
    assertThat(answer(group.get("m3").log().submit(100L))).isInstanceOf(NotLeading.class);
    group.stop("m3");
    assertThat(group.add(1)).isInstanceOf(Applied.class);
    group.awaitState(6);
    assertThat(group.get("m1").heard().failure).isEmpty();
    assertThat(group.get("m2").heard().failure).isEmpty();
  }

  /** No callback of Ratis tells of this one. */
  @Test
  void aDivisionThatDiesByItselfIsReported() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll()) {
      group.leader();

      group.division("m1").close();

      awaitFailure(group, "m1", "its Raft server has shut down");
      assertThat(group.get("m1").log().status().alive()).isFalse();
    }
  }

  @Test
  void aCleanShutdownIsNoFailure() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll()) {
      group.leader();
      TestGroup.Running left = group.get("m1");

      group.stop("m1");

      assertThat(left.heard().failure).isEmpty();
      assertThat(answer(left.log().submit(1L))).isNotInstanceOf(Applied.class);
    }
  }

  @Test
  void theLongestEntryIsCommittedAndALongerOneIsRefusedAndDeposesNobody() throws IOException {
    CounterMachine longest = new CounterMachine(1, 0, RaftSettings.ENTRY_LIMIT - 16);
    CounterMachine tooLong = new CounterMachine(1, 0, RaftSettings.ENTRY_LIMIT + 1);
    try (TestGroup group = TestGroup.of(directory, 1)) {
      group.start("m1", longest);
      assertThat(group.add(1)).isInstanceOf(Applied.class);
      group.stop("m1");

      group.start("m1", tooLong);
      assertThat(group.add(1)).isInstanceOf(SubmissionResult.Refused.class);
      assertThat(group.get("m1").heard().heard).doesNotContain("follows");
    }
  }

  @Test
  void anotherProcessCannotUseTheDirectory() throws IOException, InterruptedException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll()) {
      group.leader();
      Process other =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  OpenDirectory.class.getName(),
                  group.directory("m1").toString(),
                  group.member("m1").address())
              .redirectErrorStream(true)
              .start();
      String said = new String(other.getInputStream().readAllBytes(), UTF_8);
      other.waitFor();

      assertThat(said).contains("Refused").contains("another process");
    }
  }

  @Test
  void aDamagedSnapshotKeepsAManagerOutOfTheGroup() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll()) {
      group.addOnes(2100);
      group.stop("m1");
      Path snapshot;
      try (Stream<Path> files = Files.list(group.raftFiles("m1").resolve("sm"))) {
        snapshot =
            files
                .filter(f -> f.getFileName().toString().matches("snapshot\\.\\d+_\\d+"))
                .findFirst()
                .orElseThrow();
      }
      byte[] bytes = Files.readAllBytes(snapshot);
      bytes[bytes.length / 2] ^= 1;
      Files.write(snapshot, bytes);

      assertThat(group.recover("m1"))
          .isInstanceOfSatisfying(
              OpenResult.Lost.class,
              lost -> assertThat(lost.reason()).contains(snapshot + " is damaged"));
    }
  }

  @Test
  void aManagerStopsAtASnapshotThatItDoesNotKnow() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll()) {
      group.add(1);
      SnapshotFiles received = new SnapshotFiles();
      received.init(group.division("m1").getRaftStorage());
      received.write(
          TermIndex.valueOf(1, 100),
          new StateMachineCodec<>(CounterMachine.NEWER)
              .encodeSnapshot(new AppliedState<>(5000L, 2)));

      // Ratis calls this when it has stored a leader's snapshot.
      assertThatThrownBy(group.division("m1").getStateMachine()::reinitialize)
          .isInstanceOf(UnreadableException.class);

      awaitFailure(group, "m1", "cannot use a snapshot");
      assertThat(group.get("m1").log().state()).isOne();
    }
  }

  @Test
  void aLogThatCannotBeWrittenIsReported() throws IOException {
    try (TestGroup group = TestGroup.of(directory, 1).startAll(new CounterMachine(1, 0, 400_000))) {
      group.addOnes(2);
      // The third entry needs a new segment, which cannot be opened. Ratis may add an entry first.
      long next = group.division("m1").getRaftLog().getNextIndex();
      for (long index = next; index < next + 3; index++) {
        Files.createSymbolicLink(
            group.raftFiles("m1").resolve("current/log_inprogress_" + index),
            directory.resolve("missing/segment"));
      }

      assertThat(answer(group.get("m1").log().submit(1L))).isNotInstanceOf(Applied.class);

      awaitFailure(group, "m1", "cannot write the Raft log");
      assertThat(group.get("m1").log().state()).isEqualTo(2);
    }
  }

  private static void awaitFailure(TestGroup group, String id, String reason) {
    await()
        .atMost(TestGroup.WAIT_TIMEOUT)
        .until(() -> group.get(id).heard().failure.filter(f -> f.contains(reason)).isPresent());
  }
}
