package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.consensus.CounterMachine;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.StateMachineCodec;
import dev.primacy.consensus.storage.TestGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One real follower gets the messages of leaders that replace each other's entries. */
final class OverwrittenEntryTest {
  // With the default settings of Ratis, the heartbeat wins the race in about one round of ten.
  private static final int ROUNDS = 100;
  private static final long NEVER_COMMITTED = 1000;

  @Test
  void aHeartbeatCommitsNoEntryThatIsAboutToBeOverwritten(@TempDir Path directory)
      throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      RatisLog<Long, Long, Boolean> log = group.start("m1").log();
      RaftServer.Division follower = group.division("m1");
      LogEntryProto last = entry(1, 0, 1);
      var _ = send(follower, request(1).addEntries(last)).join();

      for (int round = 1; round <= ROUNDS; round++) {
        long term = last.getTerm();
        long index = last.getIndex() + 1;
        LogEntryProto stale = entry(term, index, NEVER_COMMITTED);
        LogEntryProto next = entry(term + 1, index, 1);
        var _ = send(follower, requestAfter(last, term).addEntries(stale)).join();
        var _ = send(follower, requestAfter(last, term + 1)).join();

        var append = send(follower, requestAfter(last, term + 1).addEntries(next));
        var _ = send(follower, requestAfter(next, term + 1).setLeaderCommit(index)).join();
        var _ = append.join();
        var _ = send(follower, requestAfter(next, term + 1).setLeaderCommit(index)).join();

        await()
            .atMost(TestGroup.PATIENCE)
            .pollInterval(Duration.ofMillis(5))
            .until(() -> log.published().index() == index);
        assertThat(log.state()).isEqualTo(round + 1L);
        last = next;
      }
    }
  }

  /** After a stall, a follower reads the stream that its leader has given up, and the new one. */
  @Test
  void twoStreamsDoNotAppendAtTheSameTime(@TempDir Path directory) throws IOException {
    try (TestGroup group = TestGroup.of(directory, 3)) {
      group.start("m1");
      RaftServer.Division follower = group.division("m1");
      ManagedChannel channel =
          NettyChannelBuilder.forTarget(group.member("m1").address())
              .usePlaintext()
              .maxInboundMetadataSize(1 << 20)
              .build();
      try {
        AppendEntriesRequestProto.Builder batch = request(1);
        for (int index = 0; index < 300; index++) {
          batch.addEntries(entry(1, index, 1));
        }
        AppendEntriesRequestProto message = addressTo(follower, batch);

        List<CompletableFuture<AppendEntriesReplyProto>> replies =
            Stream.generate(() -> sendOnNewStream(channel, message)).limit(4).toList();

        assertThat(replies)
            .allSatisfy(reply -> assertThat(reply).succeedsWithin(TestGroup.PATIENCE));
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /** Each term begins a segment, and Ratis then checks whether it caches too many of them. */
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
    Thread.ofPlatform().daemon().start(new FutureTask<>(() -> send(follower, batch)));
    await()
        .atMost(TestGroup.PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> follower.getRaftLog().getFlushIndex() > 0);

    assertThat(CompletableFuture.runAsync(group::close)).succeedsWithin(TestGroup.PATIENCE);
  }

  private static CompletableFuture<AppendEntriesReplyProto> sendOnNewStream(
      ManagedChannel channel, AppendEntriesRequestProto message) {
    CompletableFuture<AppendEntriesReplyProto> reply = new CompletableFuture<>();
    RaftServerProtocolServiceGrpc.newStub(channel)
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
            })
        .onNext(message);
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

  private static CompletableFuture<AppendEntriesReplyProto> send(
      RaftServer.Division follower, AppendEntriesRequestProto.Builder request) throws IOException {
    return follower.getRaftServer().appendEntriesAsync(addressTo(follower, request));
  }

  private static AppendEntriesRequestProto addressTo(
      RaftServer.Division follower, AppendEntriesRequestProto.Builder request) {
    request
        .getServerRequestBuilder()
        .setRequestorId(ByteString.copyFromUtf8("m2.1"))
        .setReplyId(follower.getId().toByteString())
        .getRaftGroupIdBuilder()
        .setId(follower.getGroup().getGroupId().toByteString());
    return request.build();
  }

  private static LogEntryProto entry(long term, long index, long added) {
    byte[] command =
        new StateMachineCodec<>(CounterMachine.RIGHT).encodeCommand(added, ReplicatedLog.ANY_TERM);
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
