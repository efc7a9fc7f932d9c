package dev.primacy.manager.rpc;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/** Tells a service from which host its current call comes, with or without TLS. */
public final class CallerHost implements ServerInterceptor {
  private static final Context.Key<String> HOST = Context.keyWithDefault("host", "");

  /** Returns the IP address; empty outside a call. */
  public static String current() {
    return HOST.get();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return Contexts.interceptCall(
        Context.current().withValue(HOST, CallerCheck.readRemoteHost(call)), call, headers, next);
  }
}
