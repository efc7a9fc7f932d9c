package dev.primacy.manager.rpc;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.core.id.Address;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.topology.TopologyPublisher;
import dev.primacy.ports.CallerIdentity;
import dev.primacy.tls.TlsFiles;
import dev.primacy.wire.ReportEncoder;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Prepares the gRPC server of a manager's {@code api} port. Here are all limits on what its callers
 * may send. The server audits operators' requests. With TLS, it checks who calls.
 */
public final class ApiPort {

  // Besides the subscribers, agents, pooler adapters and commands need connections too.
  private static final int MAX_CONNECTIONS = TopologyPublisher.MAX_SUBSCRIBERS + 1500;
  // Received bytes are kept in direct memory. The process has 32 MiB of it, which this port shares
  // with Raft and the HTTP port.
  private static final int MAX_BUFFERED_BYTES = 12 << 20;
  static final int CALLS_PER_CONNECTION = 20;
  private static final int FLOW_CONTROL_WINDOW = 64 * 1024;
  private static final int HANDSHAKE_SECONDS = 5;
  private static final int IDLE_MINUTES = 10;
  private static final int SECONDS_BETWEEN_PINGS = 1;
  // Longer than the port's ping needs to find a silent caller.
  private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(85);
  static final int THREADS = 2;

  private static final Executor SUBSCRIBER_CALLS =
      Executors.newFixedThreadPool(THREADS, createThreadFactory("topology-call-"));
  private static final Executor POOLER_CALLS =
      Executors.newFixedThreadPool(THREADS, createThreadFactory("pooler-call-"));

  private ApiPort() {}

  public static NettyServerBuilder createServerBuilder(
      ManagerSettings settings,
      Consumer<RequestRecord> history,
      BiConsumer<CallerIdentity, String> onCall,
      BooleanSupplier areStreamsLate) {
    Address address = settings.self().api();
    return createServerBuilder(
        new InetSocketAddress(address.host(), address.port()),
        settings.tls(),
        history,
        onCall,
        areStreamsLate);
  }

  public static NettyServerBuilder createServerBuilder(
      InetSocketAddress address, Optional<TlsFiles> tls, Consumer<RequestRecord> history) {
    return createServerBuilder(address, tls, history, (_, _) -> {}, () -> false);
  }

  static NettyServerBuilder createServerBuilder(
      InetSocketAddress address,
      Optional<TlsFiles> tls,
      Consumer<RequestRecord> history,
      BiConsumer<CallerIdentity, String> onCall,
      BooleanSupplier areStreamsLate) {
    NettyServerBuilder builder =
        new ApiPortLimiter(MAX_CONNECTIONS, MAX_BUFFERED_BYTES, SILENCE_TIMEOUT)
            .addTo(
                NettyServerBuilder.forAddress(
                    address, ConnectionSecurity.createServerCredentials(tls)),
                tls.isPresent(),
                areStreamsLate)
            .bossEventLoopGroup(NetworkThreads.ACCEPTING)
            .workerEventLoopGroup(NetworkThreads.SERVING)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            // Finds callers whose host is gone.
            .keepAliveTime(TcpLimits.LISTENER_PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
            .keepAliveTimeout(TcpLimits.LISTENER_PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
            .maxInboundMessageSize(ReportEncoder.MAX_MESSAGE_BYTES)
            .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION)
            .flowControlWindow(FLOW_CONTROL_WINDOW)
            .permitKeepAliveTime(SECONDS_BETWEEN_PINGS, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            // Refuse compression, because a few compressed bytes could expand to a message of the
            // maximum size.
            .decompressorRegistry(
                DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false))
            .callExecutor(ApiPort::chooseExecutor)
            // gRPC runs the last interceptor first.
            .intercept(new CallerHost())
            .intercept(new RequestAudit(history))
            .intercept(new ControlCharacterFilter());
    return tls.isPresent()
        ? builder.intercept(new CallerCheck(tls.get().revoked(), onCall))
        : builder;
  }

  /** Null selects the server's pool, which has a thread for each call. */
  private static <Q, A> @Nullable Executor chooseExecutor(ServerCall<Q, A> call, Metadata headers) {
    return findExecutor(call.getMethodDescriptor()).orElse(null);
  }

  /**
   * Returns the threads that the calls of a method share, if they never block. An agent's messages
   * are handled on the network thread: none waits for more than a log line, and waking another
   * thread costs more than a report.
   */
  static Optional<Executor> findExecutor(MethodDescriptor<?, ?> method) {
    return switch (String.valueOf(method.getServiceName())) {
      case AgentServiceGrpc.SERVICE_NAME -> Optional.of(Runnable::run);
      case TopologyServiceGrpc.SERVICE_NAME, HealthGrpc.SERVICE_NAME ->
          Optional.of(SUBSCRIBER_CALLS);
      case PoolerServiceGrpc.SERVICE_NAME -> Optional.of(POOLER_CALLS);
      default -> Optional.empty();
    };
  }

  /** Waits until the network threads have done their queued work, and have read their sockets. */
  public static void awaitNetworkThreads() {
    NetworkThreads.finishTurn().join();
  }

  private static ThreadFactory createThreadFactory(String prefix) {
    return Thread.ofPlatform().name(prefix, 0).daemon().factory();
  }
}
