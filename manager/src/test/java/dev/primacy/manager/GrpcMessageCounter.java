package dev.primacy.manager;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the messages that a server gives to gRPC. */
public final class GrpcMessageCounter implements ServerInterceptor {
  private final AtomicInteger sent = new AtomicInteger();

  public int count() {
    return sent.get();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A message) {
            sent.incrementAndGet();
            super.sendMessage(message);
          }
        },
        headers);
  }
}
