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
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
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
    request
        .getServerRequestBuilder()
        .setRequestorId(ByteString.copyFromUtf8("m2.1"))
        .setReplyId(follower.getId().toByteString())
        .getRaftGroupIdBuilder()
        .setId(follower.getGroup().getGroupId().toByteString());
    return follower.getRaftServer().appendEntriesAsync(request.build());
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
