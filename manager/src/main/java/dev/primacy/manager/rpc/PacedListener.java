package dev.primacy.manager.rpc;

import dev.primacy.tls.WarningLimit;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/**
 * The listening socket of the {@code api} port. It begins only a few handshakes in each turn of the
 * network threads, so that open streams are served first (decision 0071).
 *
 * <p>The newest caller comes first, because it has the most patience left. In a crowd, one that has
 * waited for a second is refused, unless it is a {@link dev.primacy.api.PriorityCaller}, which then
 * comes before all others. Only the accepting thread uses this object.
 */
final class PacedListener extends NioServerSocketChannel {

  private static final Duration MAX_WAIT = Duration.ofSeconds(1);

  private static final int HANDSHAKES_PER_TURN = NetworkThreads.COUNT;
  private static final int ACCEPTS_AT_ONCE = 100;
  private static final int PAUSE_MILLIS = 50;
  private static final int CROWD = 32;
  // For each of the two queues. A waiting caller takes a file descriptor.
  private static final int MAX_WAITING = 4000;

  private final boolean hasTls;
  private final BooleanSupplier areStreamsLate;
  private final BiPredicate<Channel, WaitingCaller> beginHandshake;
  private final Consumer<String> warnings =
      new WarningLimit(LoggerFactory.getLogger(PacedListener.class)::warn);
  // Both have their oldest caller first.
  private final Deque<WaitingCaller> waiting = new ArrayDeque<>();
  private final Deque<WaitingCaller> preferred = new ArrayDeque<>();
  private boolean isPausing;

  /**
   * @param areStreamsLate whether new callers must wait, because the open streams need all time
   * @param beginHandshake hands a caller of this listener to gRPC, or returns false if a limit
   *     forbids that
   */
  PacedListener(
      boolean hasTls,
      BooleanSupplier areStreamsLate,
      BiPredicate<Channel, WaitingCaller> beginHandshake) {
    this.hasTls = hasTls;
    this.areStreamsLate = areStreamsLate;
    this.beginHandshake = beginHandshake;
  }

  /** Empties the kernel's queue, in which nobody would see how long a caller has waited. */
  @Override
  protected int doReadMessages(List<Object> passedOn) throws IOException {
    for (int i = 0; i < ACCEPTS_AT_ONCE; i++) {
      SocketChannel accepted = javaChannel().accept();
      if (accepted == null) {
        break;
      }
      waiting.add(new WaitingCaller(accepted));
      serveWaiting();
    }
    return 0;
  }

  private void serveWaiting() {
    if (!isPausing && beginHandshakes() > 0) {
      isPausing = true;
      var _ = NetworkThreads.finishTurn().thenRun(() -> eventLoop().execute(this::resume));
    }
    while (waiting.size() > MAX_WAITING
        || (!waiting.isEmpty() && waiting.getFirst().hasWaited(MAX_WAIT))) {
      preferOrRefuse(waiting.removeFirst());
    }
    if (!isPausing && waiting.size() + preferred.size() > 0) {
      isPausing = true;
      var _ = eventLoop().schedule(this::resume, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void resume() {
    isPausing = false;
    serveWaiting();
  }

  private int beginHandshakes() {
    int begun = 0;
    while (begun < HANDSHAKES_PER_TURN) {
      WaitingCaller next = preferred.pollFirst();
      // Without TLS, a command cannot be told from a subscriber.
      if (next == null && !(hasTls && areStreamsLate.getAsBoolean())) {
        next = waiting.pollLast();
      }
      if (next == null) {
        break;
      }
      if (beginHandshake.test(this, next)) {
        begun++;
      } else {
        next.refuse(hasTls);
      }
    }
    return begun;
  }

  private void preferOrRefuse(WaitingCaller overdue) {
    // Without a crowd, the manager has only stalled, or is still starting.
    boolean isCrowded = waiting.size() + preferred.size() >= CROWD;
    if ((overdue.readPriority() || !isCrowded) && preferred.size() < MAX_WAITING) {
      preferred.add(overdue);
    } else {
      warnings.accept(
          "the api port refuses new subscribers, because more connect than this manager can serve at once; they try again");
      overdue.refuse(hasTls);
    }
  }

  @Override
  protected void doClose() throws Exception {
    Stream.concat(waiting.stream(), preferred.stream()).forEach(WaitingCaller::close);
    waiting.clear();
    preferred.clear();
    super.doClose();
  }
}
