package dev.primacy.pooler;

import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An adapter's stream to one manager. The adapter's lock guards its methods. */
final class AdapterConnection implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(AdapterConnection.class);
  // How long a manager's topology must be ignored before that is reported as a problem. A manager
  // that only lags behind the others catches up within this time.
  private static final Duration IGNORED_THRESHOLD = Duration.ofSeconds(3);

  private final String manager;
  private final ManagedChannel channel;
  private final Predicate<PoolerInstruction> instructions;
  private @Nullable ClientCallStreamObserver<PoolerReport> reports;
  private volatile boolean isOpen;
  private volatile boolean hasWarned;
  // Present while the adapter ignores this manager's topology.
  private volatile Optional<Deadline> ignored = Optional.empty();

  /**
   * @param instructions takes each instruction, and returns whether its topology is the newest
   */
  AdapterConnection(
      String manager, ChannelCredentials credentials, Predicate<PoolerInstruction> instructions) {
    this.manager = manager;
    this.instructions = instructions;
    this.channel =
        NettyChannelBuilder.forTarget("dns:///" + manager, credentials)
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, TcpLimits.CONNECT_TIMEOUT_MILLIS)
            .keepAliveTime(TcpLimits.PING_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
            .keepAliveTimeout(TcpLimits.PING_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
            .directExecutor()
            .build();
  }

  /** Sends a report, on a new stream if the last one has ended. A slow manager misses it. */
  void send(PoolerReport state) {
    PoolerReport report =
        isOpen && ignored.filter(Deadline::hasPassed).isPresent()
            ? addIgnoredProblem(state)
            : state;
    if (!isOpen || reports == null) {
      isOpen = true;
      ignored = Optional.empty();
      channel.resetConnectBackoff();
      reports =
          (ClientCallStreamObserver<PoolerReport>)
              PoolerServiceGrpc.newStub(channel).follow(new Answers());
      reports.onNext(report);
    } else if (reports.isReady()) {
      reports.onNext(report);
    }
  }

  /**
   * Reports that the adapter ignores the manager's topology. This happens if new managers at the
   * old addresses adopt the cluster, because they begin with epoch 1.
   */
  private static PoolerReport addIgnoredProblem(PoolerReport state) {
    return state.toBuilder()
        .setProblem(
            "its adapter ignores the cluster's epoch, because it has seen a higher epoch or revision; if the managers were installed again, run on its host: systemctl restart 'primacy-pooler@*'")
        .setDrained(false)
        .build();
  }

  /** Ends the stream, and waits until the manager has read all reports. */
  void finish(Deadline deadline) {
    if (reports != null) {
      reports.onCompleted();
      reports = null;
    }
    try {
      boolean _ =
          channel
              .shutdown()
              .awaitTermination(deadline.remaining().toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    hasWarned = true;
    channel.shutdownNow();
  }

  private final class Answers implements StreamObserver<PoolerInstruction> {

    @Override
    public void onNext(PoolerInstruction instruction) {
      if (hasWarned) {
        hasWarned = false;
        LOGGER.info("the manager at {} answers again", manager);
      }
      ignored =
          instructions.test(instruction)
              ? Optional.empty()
              : ignored.or(() -> Optional.of(Deadline.after(IGNORED_THRESHOLD)));
    }

    @Override
    public void onError(Throwable failure) {
      if (!hasWarned) {
        hasWarned = true;
        LOGGER.warn(
            "the manager at {} sends no topology: {}", manager, FailureText.describe(failure));
      }
      isOpen = false;
    }

    @Override
    public void onCompleted() {
      isOpen = false;
    }
  }
}
