package dev.primacy.consensus.transport;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;

/**
 * Passes one message with entries to Ratis at a time, whichever stream it comes from. Heartbeats do
 * not wait.
 *
 * <p>Ratis' own queue for them is unsafe, and switched off. Without either, two streams can append
 * at once, as after a stall. One then fails, but counts as running for ever, and so this follower
 * would never begin an election.
 */
public final class RaftAppendLock implements ServerInterceptor {
  private final Object lock = new Object();

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
          synchronized (lock) {
            super.onMessage(message);
          }
        } else {
          super.onMessage(message);
        }
      }
    };
  }
}
