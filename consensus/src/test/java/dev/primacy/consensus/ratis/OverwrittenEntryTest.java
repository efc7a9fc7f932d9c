package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LONG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.storage.TestGroup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One real follower gets the messages of leaders that replace each other's entries. */
final class OverwrittenEntryTest {
  // With the default settings of Ratis, the heartbeat wins the race in about one round of ten.
  private static final int ROUNDS = 100;
  private static final long NEVER_COMMITTED = 1000;
  private static final LogEntryProto REPLACED = entry(1, 1, 1);

  private final Map<String, ManagedChannel> channels = new HashMap<>();

  @AfterEach
  void disconnect() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  /** The other thread in this race is Ratis' own, if its queue of appends is switched on. */
  @Test
  void aHeartbeatCommitsNoEntryThatIsAboutToBeOverwritten(@TempDir Path directory)
      throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      RatisLog<Long, Long, Boolean> log = group.start("m1").log();
      RaftServer.Division follower = group.division("m1");
      LogEntryProto last = entry(1, 0, 1);
      var _ = call(follower, request(1).addEntries(last)).join();

      for (int round = 1; round <= ROUNDS; round++) {
        long term = last.getTerm();
        long index = last.getIndex() + 1;
        LogEntryProto stale = entry(term, index, NEVER_COMMITTED);
        LogEntryProto next = entry(term + 1, index, 1);
        var _ = call(follower, requestAfter(last, term).addEntries(stale)).join();
        var _ = call(follower, requestAfter(last, term + 1)).join();

        var append = call(follower, requestAfter(last, term + 1).addEntries(next));
        var _ = call(follower, requestAfter(next, term + 1).setLeaderCommit(index)).join();
        var _ = append.join();
        var _ = call(follower, requestAfter(next, term + 1).setLeaderCommit(index)).join();

        await()
            .atMost(TestGroup.WAIT_TIMEOUT)
            .pollInterval(Duration.ofMillis(5))
            .until(() -> log.published().index() == index);
        assertThat(log.state()).isEqualTo(round + 1L);
        last = next;
      }
    }
  }

  /** Otherwise a replaced leader could commit with a member that has forgotten the later terms. */
  @Test
  void aNewIncarnationAcknowledgesNothingForTheOldOne(@TempDir Path directory) throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      ManagedChannel channel = connectTo(group.startNewcomer("m1", 2).address());
      RaftServer.Division follower = group.division("m1");
      RaftRpcRequestProto toNew = address("m2.1", follower);
      RaftRpcRequestProto toOld =
          toNew.toBuilder().setReplyId(ByteString.copyFromUtf8("m1.1")).build();

      assertThat(send(channel, toOld, request(1).addEntries(entry(1, 0, NEVER_COMMITTED))))
          .failsWithin(TestGroup.WAIT_TIMEOUT)
          .withThrowableThat()
          .withMessageContaining("this address now belongs to m1.2");

      assertThat(follower.getRaftLog().getNextIndex()).isZero();
      var own = send(channel, toNew, request(2).addEntries(entry(2, 0, 1))).join();
      assertThat(own.getServerReply().getSuccess()).isTrue();
    }
  }

  /** Shows a fault of Ratis that has no workaround. This test fails once Ratis has repaired it. */
  @Test
  void aNewMemberThatRestartsWhileItJoinsVotesOnlyAfterALeadersMessage(@TempDir Path directory)
      throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      Member newcomer = group.startNewcomer("m1", 2);
      LogEntryProto.Builder joint = LogEntryProto.newBuilder().setTerm(1).setIndex(0);
      for (String id : List.of("m2", "m3")) {
        var peer = group.member(id).toRaftPeer().getRaftPeerProto();
        joint.getConfigurationEntryBuilder().addOldPeers(peer).addPeers(peer);
      }
      joint.getConfigurationEntryBuilder().addPeers(newcomer.toRaftPeer().getRaftPeerProto());
      RaftRpcRequestProto header = address("m2.1", group.division("m1"));
      var _ = send(connectTo(newcomer.address()), header, request(1).addEntries(joint)).join();
      group.stop("m1");
      disconnect();
      channels.clear();
      group.start("m1");
      ManagedChannel channel = connectTo(newcomer.address());
      var voter = RaftServerProtocolServiceGrpc.newBlockingStub(channel);
      RequestVoteRequestProto vote =
          RequestVoteRequestProto.newBuilder()
              .setServerRequest(header)
              .setCandidateTerm(100)
              .setCandidateLastEntry(TermIndex.valueOf(1, 1).toProto())
              .build();

      assertThatThrownBy(() -> voter.requestVote(vote)).hasMessageContaining("STARTING");

      var _ = send(channel, header, requestAfter(joint.build(), 99)).join();
      assertThat(voter.requestVote(vote).getServerReply().getSuccess()).isTrue();
    }
  }

  /** A member that has led a new group for a moment would otherwise never get another entry. */
  @Test
  void aHeartbeatWithoutAPreviousEntryCommitsNothing(@TempDir Path directory) throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      RatisLog<Long, Long, Boolean> log = group.start("m1").log();
      RaftServer.Division follower = group.division("m1");
      var _ =
          send(follower, request(1).setLeaderCommit(-1).addEntries(entry(1, 0, NEVER_COMMITTED)))
              .join();

      var _ = send(follower, request(2).setLeaderCommit(0)).join();
      var _ = send(follower, request(2).setLeaderCommit(0).addEntries(entry(2, 0, 1))).join();

      awaitAtOnce(() -> log.state() > 0);
      assertThat(log.state()).isEqualTo(1);
    }
  }

  /** After a stall, a follower reads the stream that its leader has given up, and the new one. */
  @Test
  void entriesOnSeveralStreamsAreAppendedOnceAndAcknowledgedOnlyFromDisk(@TempDir Path directory)
      throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      RaftServer.Division follower = group.division("m1");
      AppendEntriesRequestProto.Builder batch = request(100);
      // Each term begins a file, so the disk takes much longer than the memory.
      for (int index = 0; index < 300; index++) {
        batch.addEntries(entry(1 + index / 3, index, 1));
      }

      List<CompletableFuture<Long>> missingOnDisk =
          Stream.generate(() ->
                  send(follower, batch)
                      .thenApply(
                          reply -> reply.getMatchIndex() - follower.getRaftLog().getFlushIndex()))
              .limit(4)
              .toList();

      assertThat(missingOnDisk)
          .allSatisfy(missing ->
              assertThat(missing).succeedsWithin(TestGroup.WAIT_TIMEOUT, LONG).isNotPositive());
    }
  }

  /** Otherwise the member could be elected by a majority of the old members. */
  @Test
  void aRepeatedAppendDoesNotUndoALaterChangeOfMembers(@TempDir Path directory) throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      RaftServer.Division follower = group.division("m1");
      LogEntryProto first = appendRemovalOfAMember(follower);

      var _ = send(follower, requestAfter(first, 2).addEntries(REPLACED)).join();

      assertThat(follower.getRaftLog().getNextIndex()).isEqualTo(3);
      assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(2);

      var _ = send(follower, requestAfter(first, 3).addEntries(entry(3, 1, 1))).join();

      assertThat(follower.getRaftConf().getCurrentPeers())
          .as("the change is overwritten")
          .hasSize(3);
    }
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({"NOT_LEADER, 1, 7", "ALREADY_INSTALLED, 2, 0", "SUCCESS, 2, 1"})
  void aLateSnapshotDoesNotUndoALaterChangeOfMembers(
      InstallSnapshotResult result, long term, long index, @TempDir Path directory)
      throws Exception {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      RaftServer.Division follower = group.division("m1");
      LogEntryProto first = appendRemovalOfAMember(follower);

      assertThat(sendFirstChunk(follower, term, index, first)).isEqualTo(result);

      assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(2);
    }
  }

  /**
   * Appends three members, {@link #REPLACED}, and two members. Commits and returns the first entry.
   */
  private LogEntryProto appendRemovalOfAMember(RaftServer.Division follower) {
    LogEntryProto.Builder before = LogEntryProto.newBuilder().setTerm(1).setIndex(0);
    LogEntryProto.Builder after = LogEntryProto.newBuilder().setTerm(2).setIndex(2);
    for (RaftPeer peer : follower.getGroup().getPeers()) {
      before.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
      if (!peer.getId().toString().equals("m3.1")) {
        after.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
      }
    }
    var _ =
        send(follower, request(2).addEntries(before).addEntries(REPLACED).addEntries(after)).join();
    return before.build();
  }

  /** A new leader that lacks the change would otherwise wait for this follower for ever. */
  @Test
  void aRepeatedAppendIsAcknowledgedIfTheChangeIsBeyondTheLog(@TempDir Path directory)
      throws Exception {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      RaftServer.Division follower = group.division("m1");
      LogEntryProto first = appendRemovalOfAMember(follower);
      var _ = sendFirstChunk(follower, 2, 0, first.toBuilder().setTerm(2).setIndex(9).build());

      var reply = send(follower, requestAfter(first, 3).addEntries(REPLACED)).join();

      assertThat(reply.getMatchIndex()).isEqualTo(1);
    }
  }

  /** Both would write one temporary file, and an older list of members could be stored last. */
  @Test
  void aSnapshotDoesNotPassTheCommittedChangesOfMembers(@TempDir Path directory) throws Exception {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      RaftServer.Division follower = group.division("m1");
      LogEntryProto.Builder members = LogEntryProto.newBuilder().setTerm(1);
      for (RaftPeer peer : follower.getGroup().getPeers()) {
        members.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
      }
      AppendEntriesRequestProto.Builder changes = request(1);
      for (int index = 0; index <= 200; index++) {
        changes.addEntries(members.setIndex(index).build());
      }
      var _ = send(follower, changes).join();
      var _ = send(follower, requestAfter(members.build(), 1).setLeaderCommit(200)).join();

      var _ = sendFirstChunk(follower, 1, 300, members.setIndex(300).build());

      awaitAtOnce(() -> follower.getInfo().getLastAppliedIndex() >= 200);
      Path stored =
          follower
              .getRaftStorage()
              .getStorageDir()
              .getCurrentDir()
              .toPath()
              .resolve("raft-meta.conf");
      assertThat(LogEntryProto.parseFrom(Files.readAllBytes(stored)).getIndex()).isEqualTo(300);
    }
  }

  private InstallSnapshotResult sendFirstChunk(
      RaftServer.Division follower, long term, long index, LogEntryProto members) throws Exception {
    var snapshot =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(address("m2.1", follower))
            .setLeaderTerm(term)
            .setLastRaftConfigurationLogEntryProto(members);
    snapshot.getSnapshotChunkBuilder().setTermIndex(TermIndex.valueOf(1, index).toProto());
    var call =
        RaftServerProtocolServiceGrpc.newBlockingV2Stub(connectTo(follower))
            .withDeadlineAfter(TestGroup.WAIT_TIMEOUT)
            .installSnapshot();
    call.write(snapshot.build());
    return call.read().getResult();
  }

  /** Otherwise the old leader commits an entry, and the new leader overwrites it. */
  @Test
  void aVoteDoesNotPassAnAppend(@TempDir Path directory) throws IOException {
    duringAnAppend(
        directory,
        member -> {
          RequestVoteRequestProto vote =
              RequestVoteRequestProto.newBuilder()
                  .setServerRequest(address("m3.1", member))
                  .setCandidateTerm(4)
                  .setCandidateLastEntry(TermIndex.valueOf(REPLACED).toProto())
                  .build();

          var answer =
              RaftServerProtocolServiceGrpc.newBlockingStub(connectTo(member)).requestVote(vote);

          assertThat(answer.getServerReply().getSuccess()).as("a vote for the older log").isFalse();
        });
  }

  /** Otherwise the member commits an entry, and then overwrites it. */
  @Test
  void aHeartbeatOfALaterLeaderDoesNotPassAnAppend(@TempDir Path directory) throws IOException {
    duringAnAppend(
        directory,
        member ->
            assertThat(
                    send(member, requestAfter(REPLACED, 4).setLeaderCommit(1)).join().getResult())
                .isEqualTo(AppendEntriesReplyProto.AppendResult.INCONSISTENCY));
  }

  /**
   * Acts while an append of term 3 has passed its checks, but has not yet overwritten {@link
   * #REPLACED}. At that point, a candidate waits for its own election to end, and that waits for
   * the silent members.
   */
  private void duringAnAppend(Path directory, Consumer<RaftServer.Division> action)
      throws IOException {
    TestGroup group = TestGroup.of(directory, 3);
    CountDownLatch asked = new CountDownLatch(2);
    Server silent = startSilentMembers(group, asked);
    try (group) {
      for (String limit : List.of("timeout.min", "request.timeout", "first-election.timeout.min")) {
        group.network().set("raft.server.rpc." + limit, "2000ms");
      }
      group.network().set("raft.server.rpc.timeout.max", "2001ms");
      group.network().set("raft.server.rpc.first-election.timeout.max", "2001ms");
      group.start("m1");
      RaftServer.Division member = group.division("m1");
      LogEntryProto first = entry(1, 0, 1);
      var _ = send(member, request(1).addEntries(first).addEntries(REPLACED)).join();
      awaitAtOnce(() -> asked.getCount() == 0 && member.getInfo().isCandidate());

      var append = send(member, requestAfter(first, 3).addEntries(entry(3, 1, 1)));
      awaitAtOnce(() -> member.getInfo().getCurrentTerm() == 3);
      assertAll(
          () -> action.accept(member),
          () ->
              assertThat(append.join().getMatchIndex()).as("the acknowledged entry").isEqualTo(1));
    } finally {
      silent.shutdownNow();
    }
  }

  private static Server startSilentMembers(TestGroup group, CountDownLatch asked)
      throws IOException {
    InetAddress host = InetAddress.getLoopbackAddress();
    return NettyServerBuilder.forAddress(new InetSocketAddress(host, group.member("m2").port()))
        .addListenAddress(new InetSocketAddress(host, group.member("m3").port()))
        .addService(
            new RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase() {
              @Override
              public void requestVote(
                  RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> answer) {
                asked.countDown();
              }
            })
        .build()
        .start();
  }

  private static void awaitAtOnce(Callable<Boolean> condition) {
    await().atMost(TestGroup.WAIT_TIMEOUT).pollInterval(Duration.ofMillis(1)).until(condition);
  }

  /**
   * Each term begins a segment, and Ratis then checks whether its cache is too large. These are 9
   * MB.
   */
  @Test
  void aFollowerClosesWhileItAppendsEntriesOfManyTerms(@TempDir Path directory) throws IOException {
    // Not closed again at the end, because that might hang too.
    TestGroup group = TestGroup.of(directory, 3);
    group.start("m1");
    RaftServer.Division follower = group.division("m1");
    AppendEntriesRequestProto.Builder batch = request(5);
    // The first term lasts until the closing has begun.
    for (int index = 0; index < 14_000; index++) {
      batch.addEntries(entry(Math.max(1, index / 1000 - 8), index, 1));
    }
    Thread.ofPlatform().daemon().start(new FutureTask<>(() -> call(follower, batch)));
    awaitAtOnce(() -> follower.getRaftLog().getFlushIndex() > 0);

    assertThat(CompletableFuture.runAsync(group::close)).succeedsWithin(TestGroup.WAIT_TIMEOUT);
  }

  /** Passes the request to Ratis on this thread, and not through the Raft port. */
  private static CompletableFuture<AppendEntriesReplyProto> call(
      RaftServer.Division follower, AppendEntriesRequestProto.Builder request) throws IOException {
    return follower
        .getRaftServer()
        .appendEntriesAsync(request.setServerRequest(address("m2.1", follower)).build());
  }

  private ManagedChannel connectTo(RaftServer.Division member) {
    return connectTo(member.getPeer().getAddress());
  }

  private ManagedChannel connectTo(String target) {
    return channels.computeIfAbsent(
        target,
        address ->
            NettyChannelBuilder.forTarget(address)
                .usePlaintext()
                .maxInboundMetadataSize(1 << 20)
                .build());
  }

  /** Sends the request on a stream of its own. */
  private CompletableFuture<AppendEntriesReplyProto> send(
      RaftServer.Division follower, AppendEntriesRequestProto.Builder request) {
    return send(connectTo(follower), address("m2.1", follower), request);
  }

  private CompletableFuture<AppendEntriesReplyProto> send(
      ManagedChannel channel,
      RaftRpcRequestProto header,
      AppendEntriesRequestProto.Builder request) {
    CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
    var stream =
        RaftServerProtocolServiceGrpc.newStub(channel)
            .withDeadlineAfter(TestGroup.WAIT_TIMEOUT)
            .appendEntries(
                new StreamObserver<>() {
                  @Override
                  public void onNext(AppendEntriesReplyProto value) {
                    reply.complete(value);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    reply.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    stream.onNext(request.setServerRequest(header).build());
    return reply;
  }

  private static AppendEntriesRequestProto.Builder request(long term) {
    return AppendEntriesRequestProto.newBuilder().setLeaderTerm(term);
  }

  private static AppendEntriesRequestProto.Builder requestAfter(LogEntryProto previous, long term) {
    AppendEntriesRequestProto.Builder request = request(term);
    request.getPreviousLogBuilder().setTerm(previous.getTerm()).setIndex(previous.getIndex());
    return request;
  }

  static RaftRpcRequestProto address(String sender, RaftServer.Division receiver) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(sender))
        .setReplyId(receiver.getId().toByteString())
        .setRaftGroupId(
            RaftGroupIdProto.newBuilder().setId(receiver.getGroup().getGroupId().toByteString()))
        .build();
  }

  private static LogEntryProto entry(long term, long index, long added) {
    byte[] command =
        new StateMachineCodec<>(new CounterMachine(1, 0, 600))
            .encodeCommand(added, ReplicatedLog.ANY_TERM);
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(ClientId.randomId().toByteString())
                .setLogData(ByteString.copyFrom(command)))
        .build();
  }
}
