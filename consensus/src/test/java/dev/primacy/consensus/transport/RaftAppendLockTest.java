package dev.primacy.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.storage.TestGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;

final class RaftAppendLockTest {

  @Test
  void aStreamGoesOnAfterAnAppendHasWaitedTooLongForTheDisk() throws Exception {
    Follower follower = new Follower();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(follower)
            .intercept(new RaftAppendLock(entry -> entry.getIndex() == 1, Duration.ofSeconds(2)))
            .build()
            .start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    try {
      var stream = RaftServerProtocolServiceGrpc.newBlockingV2Stub(channel).appendEntries();
      for (int index = 1; index <= 2; index++) {
        stream.write(
            AppendEntriesRequestProto.newBuilder()
                .addEntries(LogEntryProto.newBuilder().setIndex(index))
                .build());
      }

      assertThat(follower.firstIndex).succeedsWithin(TestGroup.WAIT_TIMEOUT).isEqualTo(2L);
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private static final class Follower
      extends RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase {
    final CompletableFuture<Long> firstIndex = new CompletableFuture<>();

    @Override
    public StreamObserver<AppendEntriesRequestProto> appendEntries(
        StreamObserver<AppendEntriesReplyProto> replies) {
      return new StreamObserver<>() {
        @Override
        public void onNext(AppendEntriesRequestProto append) {
          firstIndex.complete(append.getEntries(0).getIndex());
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
