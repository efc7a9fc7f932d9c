package dev.primacy.manager.rpc;

import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The threads that read and write the connections of the {@code api} port. All gRPC servers of the
 * process share them, because a manager that waits for its group runs a separate server first.
 */
final class NetworkThreads {

  static final int COUNT = 2;
  static final EventLoopGroup SERVING = createGroup(COUNT, "api-");
  static final EventLoopGroup ACCEPTING = createGroup(1, "api-accept-");

  private NetworkThreads() {}

  /**
   * Completes when the serving threads have done their queued work, and have read their sockets.
   */
  static CompletableFuture<Void> finishTurn() {
    List<CompletableFuture<Boolean>> turns = new ArrayList<>();
    for (EventExecutor thread : SERVING) {
      CompletableFuture<Boolean> turn = new CompletableFuture<>();
      turns.add(turn);
      thread.execute(() -> {
        // Netty reads its sockets before a scheduled task, but not between executed ones.
        var _ = thread.schedule(() -> turn.complete(true), 0, TimeUnit.SECONDS);
      });
    }
    return CompletableFuture.allOf(turns.toArray(CompletableFuture<?>[]::new));
  }

  private static EventLoopGroup createGroup(int threads, String prefix) {
    return new MultiThreadIoEventLoopGroup(
        threads, Thread.ofPlatform().name(prefix, 0).daemon().factory(), NioIoHandler.newFactory());
  }
}
