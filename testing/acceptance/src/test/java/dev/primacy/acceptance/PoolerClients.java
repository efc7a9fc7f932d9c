package dev.primacy.acceptance;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * An application that reads and writes the table {@code ledger} through PgBouncer at a fixed rate.
 * Its pool connects in the background. It repeats no request, and tests no connection, so each cut
 * is an error.
 */
final class PoolerClients implements AutoCloseable {

  private static final Duration LONGEST_LATENCY = Duration.ofMillis(100);
  private static final AtomicInteger LAST_ROW = new AtomicInteger();

  private record Pooled(Connection connection, long endNanos) {}

  private final String url;
  private final int rate;
  private final int size;
  private final Duration lifetime;
  private final ScheduledExecutorService timers = Executors.newScheduledThreadPool(2);
  private final ExecutorService requests;
  private final BlockingQueue<Pooled> idle = new LinkedBlockingQueue<>();
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger offered = new AtomicInteger();
  private final Set<Integer> acknowledged = ConcurrentHashMap.newKeySet();
  private final Queue<Long> lostRequests = new ConcurrentLinkedQueue<>();
  private final Queue<String> errors = new ConcurrentLinkedQueue<>();
  private final Instant begun;
  private final long begunNanos;

  PoolerClients(List<String> hosts, String password, int rate, int size, Duration lifetime) {
    this.url =
        "jdbc:postgresql://%s/shop?user=app&password=%s&sslmode=require&preferQueryMode=simple&connectTimeout=2&socketTimeout=60&loadBalanceHosts=true"
            .formatted(
                hosts.stream()
                    .map(host -> DebianHosts.address(host) + ":6432")
                    .collect(Collectors.joining(",")),
                password);
    this.rate = rate;
    this.size = size;
    this.lifetime = lifetime;
    requests = Executors.newFixedThreadPool(size);
    fillPool();
    begun = Instant.now();
    begunNanos = System.nanoTime();
    var _ = timers.scheduleWithFixedDelay(this::fillPool, 0, 100, TimeUnit.MILLISECONDS);
    var _ = timers.scheduleAtFixedRate(this::offer, 0, 1_000_000_000 / rate, TimeUnit.NANOSECONDS);
  }

  private void fillPool() {
    try {
      while (open.get() < size) {
        Connection connection = DriverManager.getConnection(url);
        // The first connections end at different times, and so all later ones do.
        idle.add(
            new Pooled(
                connection,
                System.nanoTime() + lifetime.toNanos() / size * open.incrementAndGet()));
      }
    } catch (SQLException e) {
      if (!"08001".equals(e.getSQLState())) { // that state means that no pooler listens
        errors.add(Instant.now() + " login: " + e.getMessage());
      }
    }
  }

  private void offer() {
    int request = offered.getAndIncrement();
    long due = begunNanos + request * 1_000_000_000L / rate;
    requests.execute(() -> {
      if (!send(request % 2 == 0, due) || System.nanoTime() - due > LONGEST_LATENCY.toNanos()) {
        lostRequests.add(begun.plusNanos(due - begunNanos).getEpochSecond());
      }
    });
  }

  /** As in the benchmark, a request that gets no connection within a second is given up. */
  private boolean send(boolean isWrite, long due) {
    try {
      long left = due + 1_000_000_000 - System.nanoTime();
      Pooled pooled = left > 0 ? idle.poll(left, TimeUnit.NANOSECONDS) : null;
      if (pooled != null) {
        execute(pooled, isWrite);
      }
      return pooled != null;
    } catch (SQLException | InterruptedException e) {
      errors.add(Instant.now() + " " + e.getMessage());
      return false;
    }
  }

  private void execute(Pooled pooled, boolean isWrite) throws SQLException {
    boolean isKept = false;
    try (Statement statement = pooled.connection().createStatement()) {
      int row = LAST_ROW.incrementAndGet();
      statement.execute(
          isWrite ? "insert into ledger values (" + row + ")" : "select max(id) from ledger");
      if (isWrite) {
        acknowledged.add(row);
      }
      isKept = System.nanoTime() - pooled.endNanos() < 0;
    } finally {
      if (isKept) {
        idle.add(pooled);
      } else {
        open.decrementAndGet();
        pooled.connection().close();
      }
    }
  }

  int countRows() {
    return acknowledged.size();
  }

  List<String> listErrors() {
    return List.copyOf(errors);
  }

  Set<Integer> findLostRows() throws SQLException {
    Set<Integer> lost = new TreeSet<>(acknowledged);
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("select id from ledger")) {
      while (rows.next()) {
        lost.remove(rows.getInt(1));
      }
    }
    return lost;
  }

  /** Returns the share of late or failed requests, for each second that has some. */
  SortedMap<Instant, Double> listLosses() {
    SortedMap<Instant, Double> bySecond = new TreeMap<>();
    lostRequests.forEach(
        second -> bySecond.merge(Instant.ofEpochSecond(second), 1.0 / rate, Double::sum));
    return bySecond;
  }

  String describeLostSeconds() {
    return "%.1f lost seconds of %d, at %d requests a second"
        .formatted((double) lostRequests.size() / rate, offered.get() / rate, rate);
  }

  @Override
  public void close() throws SQLException {
    timers.close();
    requests.close();
    for (Pooled pooled : idle) {
      pooled.connection().close();
    }
  }
}
