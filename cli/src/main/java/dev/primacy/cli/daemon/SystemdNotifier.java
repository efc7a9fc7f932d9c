package dev.primacy.cli.daemon;

import dev.primacy.os.linux.Libc;
import java.time.Duration;
import java.util.BitSet;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Tells systemd that this process serves, and then again and again that it works. If the messages
 * stop, systemd restarts the process ({@code WatchdogSec}).
 *
 * <p>The loops that do the work send the messages themselves, so a loop that hangs cannot look
 * alive. If the process has several loops, all must have turned since the last message.
 */
final class SystemdNotifier {

  private static final long INTERVAL_NANOS = 1_000_000_000;

  private final int loops;
  private final Consumer<String> systemd;
  private final LongSupplier nanoTime;
  // Guarded by this.
  private final BitSet iterated = new BitSet();
  private boolean ready;
  private long last;

  SystemdNotifier(int loops, Consumer<String> systemd, LongSupplier nanoTime) {
    this.loops = loops;
    this.systemd = systemd;
    this.nanoTime = nanoTime;
  }

  /** Outside systemd, all messages go nowhere. */
  static SystemdNotifier ofProcess(int loops) {
    Consumer<String> systemd = createSocketSender(System.getenv());
    if (loops > 0) {
      Runtime.getRuntime()
          .addShutdownHook(Thread.ofPlatform().unstarted(() -> systemd.accept("STOPPING=1")));
    }
    return new SystemdNotifier(loops, systemd, System::nanoTime);
  }

  static Consumer<String> createSocketSender(Map<String, String> environment) {
    String socket = environment.getOrDefault("NOTIFY_SOCKET", "");
    // A lost message does no harm, because the next one follows in a second.
    return socket.isEmpty() ? _ -> {} : message -> Libc.sendDatagram(socket, message);
  }

  /**
   * Asks systemd to wait at least this much longer for the stop, even beyond {@code
   * TimeoutStopSec}.
   */
  static void extendTimeout(Duration time) {
    createSocketSender(System.getenv()).accept("EXTEND_TIMEOUT_USEC=" + time.toMillis() * 1000);
  }

  /** Returns what a loop has to call after each turn. */
  Runnable createLoopHeartbeat(int number) {
    return () -> recordIteration(number);
  }

  private synchronized void recordIteration(int loop) {
    iterated.set(loop);
    long now = nanoTime.getAsLong();
    if (iterated.cardinality() < loops || (ready && now - last < INTERVAL_NANOS)) {
      return;
    }
    systemd.accept(ready ? "WATCHDOG=1" : "READY=1");
    ready = true;
    last = now;
    iterated.clear();
  }
}
