package dev.primacy.harness;

import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.os.Deadline;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

/**
 * A consumer on pgjdbc's replication stream. It collects the inserted IDs, and finds each new
 * primary.
 */
public final class ChangeStream implements AutoCloseable {

  private static final Pattern INSERT = Pattern.compile("INSERT: id\\[integer]:(\\d+)");
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final ConnectionString target;
  private final String slot;
  private final Duration maxSilence;
  private final Queue<Integer> ids = new ConcurrentLinkedQueue<>();
  private final List<Integer> uncommitted = new ArrayList<>();
  private LogSequenceNumber position = LogSequenceNumber.INVALID_LSN;
  private volatile boolean isRunning = true;
  private volatile String lastError = "";

  private ChangeStream(ConnectionString target, String slot, Duration maxSilence) {
    this.maxSilence = maxSilence;
    this.target = target;
    this.slot = slot;
  }

  public static ChangeStream start(ConnectionString target, String slot) {
    return start(target, slot, Duration.ofDays(1));
  }

  /**
   * @param maxSilence after which it connects again, as a consumer with heartbeats does. The driver
   *     does not notice that a firewall has forgotten its connection
   */
  public static ChangeStream start(ConnectionString target, String slot, Duration maxSilence) {
    ChangeStream stream = new ChangeStream(target, slot, maxSilence);
    Thread.ofPlatform().name("change-stream").daemon().start(stream::run);
    return stream;
  }

  public List<Integer> ids() {
    return ids.stream().sorted().toList();
  }

  public String lastError() {
    return lastError;
  }

  private void run() {
    String url =
        ("jdbc:postgresql://%s/%s?targetServerType=primary&hostRecheckSeconds=0&loginTimeout=10"
                + "&replication=database&preferQueryMode=simple&assumeMinServerVersion=17")
            .formatted(
                target.addresses().stream().map(Object::toString).collect(Collectors.joining(",")),
                target.database());
    while (isRunning) {
      try (Connection connection =
          DriverManager.getConnection(url, target.user(), target.password())) {
        read(
            connection
                .unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName(slot)
                .withStartPosition(position)
                .withStatusInterval(200, TimeUnit.MILLISECONDS)
                .start());
      } catch (SQLException e) {
        lastError = String.valueOf(e.getMessage());
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  private void read(PGReplicationStream stream) throws SQLException {
    uncommitted.clear();
    Deadline silent = Deadline.after(maxSilence);
    while (isRunning && !stream.isClosed() && !silent.hasPassed()) {
      ByteBuffer message = stream.readPending();
      if (message == null) {
        LockSupport.parkNanos(PAUSE.toNanos());
        continue;
      }
      silent = Deadline.after(maxSilence);
      String change = StandardCharsets.UTF_8.decode(message).toString();
      INSERT.matcher(change).results().forEach(id -> uncommitted.add(Integer.valueOf(id.group(1))));
      if (change.startsWith("COMMIT")) {
        ids.addAll(uncommitted);
        uncommitted.clear();
        position = stream.getLastReceiveLSN();
        stream.setFlushedLSN(position);
      }
    }
  }

  @Override
  public void close() {
    isRunning = false;
  }
}
