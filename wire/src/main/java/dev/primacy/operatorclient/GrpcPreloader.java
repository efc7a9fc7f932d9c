package dev.primacy.operatorclient;

import dev.primacy.api.v1.OperatorProto;
import io.grpc.NameResolverRegistry;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;

/**
 * Initializes gRPC, its TLS library and protobuf on another thread, while the main thread reads the
 * arguments and the certificate. Each of the two threads' tasks takes about a third of the run time
 * of a short command.
 */
public final class GrpcPreloader {

  private static final Thread THREAD =
      Thread.ofPlatform().name("preload").daemon().unstarted(GrpcPreloader::load);

  private GrpcPreloader() {}

  /** Does nothing if it was called before. */
  public static synchronized void start() {
    if (THREAD.getState() == Thread.State.NEW) {
      THREAD.start();
    }
  }

  private static void load() {
    var _ = OpenSsl.isAvailable();
    var _ = NameResolverRegistry.getDefaultRegistry();
    var _ = OperatorProto.getDescriptor();
  }

  /**
   * Call this before using gRPC: two threads that initialize the same classes can block each other.
   */
  public static void await() {
    try {
      THREAD.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
