package dev.primacy.consensus.transport;

import dev.primacy.consensus.Member;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Refuses Raft messages for another member, such as an earlier incarnation at the same address.
 *
 * <p>Ratis would take them, and their leader would count the answers for that other member. A new
 * incarnation knows none of its terms, so it could give a replaced leader a majority.
 */
public record RaftRecipientCheck(Member self) implements ServerInterceptor {

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      private boolean isRefused;

      @Override
      public void onMessage(Q message) {
        if (isRefused) {
          return;
        }
        isRefused = findHeader(message).filter(RaftRecipientCheck.this::isForAnother).isPresent();
        if (isRefused) {
          // All messages of a call have one recipient, so Ratis has not begun to answer this call.
          call.close(
              Status.UNAVAILABLE.withDescription("this address now belongs to " + self.peerId()),
              new Metadata());
        } else {
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (!isRefused) {
          super.onHalfClose();
        }
      }
    };
  }

  private boolean isForAnother(RaftRpcRequestProto header) {
    return !header.getReplyId().toStringUtf8().equals(self.peerId());
  }

  private static Optional<RaftRpcRequestProto> findHeader(Object message) {
    return switch (message) {
      case AppendEntriesRequestProto append -> Optional.of(append.getServerRequest());
      case InstallSnapshotRequestProto snapshot -> Optional.of(snapshot.getServerRequest());
      case RequestVoteRequestProto vote -> Optional.of(vote.getServerRequest());
      case StartLeaderElectionRequestProto start -> Optional.of(start.getServerRequest());
      default -> Optional.empty();
    };
  }
}
