package dev.primacy.monitor.speed;

import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Times TCP handshakes with another node's PostgreSQL port. The kernel there answers them, however
 * busy the server is. Not thread-safe.
 */
final class LinkProbe {
  // The kernel repeats a lost packet after one second.
  private static final int LIMIT_MILLIS = 900;
  // PostgreSQL starts a process for each connection, so a link that is healthy is tested rarely.
  private static final Duration HEALTHY_LINK_INTERVAL = Duration.ofSeconds(10);
  private static final int MAX_UNDER_WAY = 10;

  private final Executor threads = TaskSupervisor.current().executor();
  private final Queue<CompletableFuture<Optional<Duration>>> underWay = new ArrayDeque<>();
  private Deadline due = Deadline.after(Duration.ZERO);

  boolean isDue() {
    return due.hasPassed();
  }

  void start(InetSocketAddress peer) {
    due = Deadline.after(HEALTHY_LINK_INTERVAL);
    if (underWay.size() < MAX_UNDER_WAY) {
      underWay.add(CompletableFuture.supplyAsync(() -> timeHandshake(peer), threads));
    }
  }

  /**
   * Passes on the finished results in the order in which their probes began, so that an outage
   * appears as consecutive losses.
   */
  void takeResults(Consumer<Optional<Duration>> results) {
    while (!underWay.isEmpty() && underWay.element().isDone()) {
      results.accept(underWay.remove().join());
    }
  }

  private static Optional<Duration> timeHandshake(InetSocketAddress peer) {
    Duration forCore = RunningProcesses.readOwnCpuWait();
    long began = System.nanoTime();
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(peer, LIMIT_MILLIS);
    } catch (ConnectException refused) {
      // The refusal of a closed port has crossed the link too.
    } catch (IOException e) {
      return Optional.empty();
    }
    long nanos =
        System.nanoTime() - began - RunningProcesses.readOwnCpuWait().minus(forCore).toNanos();
    return Optional.of(Duration.ofNanos(Math.max(0, nanos)));
  }
}
