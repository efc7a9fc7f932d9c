package dev.primacy.consensus.ratis;

import dev.primacy.consensus.storage.RatisFileSync;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Sends a vote, or the acknowledgement of a snapshot, only when it is on disk. A member that
 * forgets its vote in a power loss could elect a second leader in the same term.
 */
record RaftReplySync(RatisFileSync files) implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    AtomicBoolean isVote = new AtomicBoolean();
    ServerCall<Q, R> syncing =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R reply) {
            if (isVote.get()) {
              files.syncTermAndVote();
            } else if (reply instanceof InstallSnapshotReplyProto) {
              files.syncSnapshotInstallation();
            }
            super.sendMessage(reply);
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(syncing, headers)) {
      @Override
      public void onMessage(Q request) {
        // A pre-vote changes no file, so it need not wait for the disk.
        isVote.set(request instanceof RequestVoteRequestProto vote && !vote.getPreVote());
        super.onMessage(request);
      }
    };
  }
}
