package dev.primacy.benchmarks.applications;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A pool with a few writers and many idle connections. Each connection has its own thread, so that
 * one that hangs delays no other.
 */
final class Application implements AutoCloseable {
  private static final int WRITERS = 4; // two for each pooler
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
  private static final int LOGINS_AT_ONCE = 4;

  private final Session.Source source;
  private final List<Client> writers = new ArrayList<>();
  private final List<Client> idle = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final CompletableFuture<Boolean> burst = new CompletableFuture<>();
  private final CompletableFuture<Boolean> ending = new CompletableFuture<>();
  private volatile boolean isClosed;

  Application(Session.Source source) {
    this.source = source;
  }

  /** Returns when the pool is open, and the writers write. */
  void start(int idleConnections, Deadline deadline) throws IOException {
    for (int number = 0; number < idleConnections; number++) {
      idle.add(startClient(number, this::stayIdle));
      if (number % LOGINS_AT_ONCE == 0) {
        awaitCommits(idle, 1, deadline);
      }
    }
    awaitCommits(idle, 1, deadline);
    // This fills PgBouncer's pools. Otherwise they would have no idle connection to forget.
    burst.complete(true);
    awaitCommits(idle, 2, deadline);
    for (int number = 0; number < WRITERS; number++) {
      writers.add(startClient(number, this::keepWriting));
    }
    awaitCommits(writers, 1, deadline);
  }

  private Client startClient(int number, Consumer<Client> work) {
    Client client = new Client(source, number);
    Runnable life =
        () -> {
          try (client) {
            commitOneRow(client);
            work.accept(client);
          }
        };
    // A daemon, because nothing can interrupt a call of libpq that hangs.
    threads.add(Thread.ofPlatform().daemon().start(life));
    return client;
  }

  private static void awaitCommits(List<Client> clients, int commits, Deadline deadline)
      throws IOException {
    for (Client client : clients) {
      if (!deadline.await(
          POLL_INTERVAL,
          () -> client.listAttempts().stream().filter(Attempt::isCommitted).count() >= commits)) {
        throw new CommandFailure(
            Exit.FAILED,
            "a client cannot write before the fault: "
                + client.listAttempts().stream().map(Attempt::message).distinct().toList());
      }
    }
  }

  private void commitOneRow(Client client) {
    boolean isCommitted = false;
    while (!isCommitted && !isClosed) {
      isCommitted = client.write();
    }
  }

  private void stayIdle(Client client) {
    if (burst.join()) {
      commitOneRow(client);
    }
    if (ending.join()) {
      var _ = client.write();
    }
  }

  /** Ends with a commit, so that a gap that lasts beyond the window gets its length. */
  private void keepWriting(Client client) {
    do {
      commitOneRow(client);
    } while (!ending.isDone());
  }

  /** Uses each idle connection once, and lets each writer end with its next commit. */
  void finish() {
    ending.complete(true);
  }

  boolean hasFinished() {
    return threads.stream().noneMatch(Thread::isAlive);
  }

  Observation observe(long faultTime) {
    return new Observation(
        faultTime,
        writers.stream().map(Client::listAttempts).toList(),
        idle.stream().map(Client::listAttempts).toList());
  }

  /** A client that hangs closes its connection when its call returns. */
  @Override
  public void close() {
    isClosed = true;
    burst.complete(false);
    ending.complete(false);
  }
}
