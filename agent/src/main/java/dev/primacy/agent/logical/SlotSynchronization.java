package dev.primacy.agent.logical;

import dev.primacy.agent.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.node.ObservedServer.Upstream;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helps PostgreSQL's slot sync worker on a standby to make usable copies soon. */
final class SlotSynchronization implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(SlotSynchronization.class);

  private static final Duration HOLD = Duration.ofMinutes(1);
  // Each attempt of the worker writes to the server's log, and a consumer may be away for days.
  private static final int QUICK_ATTEMPTS = 30;
  private static final int THEN_EVERY = 15;
  private static final String WORKER =
      "select pid from pg_stat_get_activity(null) where backend_type = 'slotsync worker'";

  private final LocalInstance instance;
  private final Upstream upstream;
  private final Connection primary;
  private @Nullable SuperuserSession holder;
  private Deadline holdUntil = Deadline.in(Duration.ZERO);
  private int attempts;

  SlotSynchronization(LocalInstance instance, Upstream upstream) throws SQLException, IOException {
    this.instance = instance;
    this.upstream = upstream;
    this.primary =
        new CopySource(instance.config(), Address.parse(upstream.primaryAddress()).orElseThrow())
            .connect();
  }

  Upstream upstream() {
    return upstream;
  }

  List<String> slotsOfPrimary() throws SQLException {
    return LogicalSlot.ready(LogicalSlot.read(primary));
  }

  static List<Integer> workers(SuperuserSession session) throws SQLException {
    return session.query(WORKER, row -> row.getInt(1));
  }

  /**
   * Takes the next step towards a copy of each wanted slot.
   *
   * @return whether the worker may run; after an error, PostgreSQL would not start it for 10 s
   */
  boolean advance(SuperuserSession session, List<LogicalSlot> local, List<String> wanted)
      throws SQLException {
    List<LogicalSlot> copies = local.stream().filter(LogicalSlot::synced).toList();
    if (holdUntil.hasPassed()
        || copies.stream().map(LogicalSlot::name).toList().containsAll(wanted)) {
      release();
    }
    if (!dropOriginals(session, local, wanted)) {
      return false;
    }
    attempts = LogicalSlot.ready(copies).equals(wanted) ? 0 : attempts + 1;
    if (attempts > 0 && (attempts <= QUICK_ATTEMPTS || attempts % THEN_EVERY == 0)) {
      hurry(session);
    }
    return true;
  }

  /** Returns whether this server is rid of all its own slots that have moved to the primary. */
  boolean dropOriginals(SuperuserSession session, List<LogicalSlot> local, List<String> wanted)
      throws SQLException {
    for (LogicalSlot slot : local) {
      if (slot.failover()
          && slot.isUnreadOriginal()
          && wanted.contains(slot.name())
          && !dropOriginal(session, slot)) {
        return false;
      }
    }
    return true;
  }

  /** Drops a former primary's own slot, because the worker refuses to overwrite it. */
  private boolean dropOriginal(SuperuserSession session, LogicalSlot slot) throws SQLException {
    if (!upstream.isStandby()) {
      holdPosition(slot);
    }
    Address sender = Address.parse(upstream.address()).orElseThrow();
    String drop =
        // A failover may have begun since the primary was asked. Then this server needs its slot.
        """
        select pg_drop_replication_slot(%s) from pg_stat_wal_receiver
        where status = 'streaming' and sender_host = %s and sender_port = %d
        """
            .formatted(SqlText.literal(slot.name()), SqlText.literal(sender.host()), sender.port());
    boolean dropped = !session.query(drop, _ -> true).isEmpty();
    if (dropped) {
      LOGGER.info(
          "the logical slot {} has moved to the new primary, so it is dropped here", slot.name());
    }
    return dropped;
  }

  /**
   * Keeps the slot's WAL and catalog rows in a temporary slot, so that the copy can begin there.
   * Otherwise it is usable only when the consumer has read everything up to now.
   */
  private void holdPosition(LogicalSlot slot) {
    try {
      if (holder == null) {
        holder = SuperuserSession.open(instance.config(), instance.config().times().patience());
      }
      holdUntil = Deadline.in(HOLD);
      holder.execute(
          "select pg_copy_logical_replication_slot(%1$s, 'held_by_primacy_' || md5(%1$s), true)"
              .formatted(SqlText.literal(slot.name())));
    } catch (SQLException e) {
      LOGGER.debug("the copy of {} begins at a later position", slot.name(), e);
    }
  }

  /**
   * A copy becomes usable when its consumer has passed two records of the running transactions. A
   * primary writes one every 15 s, and none while it is idle. The worker sleeps for up to 30 s.
   */
  private void hurry(SuperuserSession session) throws SQLException {
    workers(session).forEach(pid -> Libc.kill(pid, Libc.SIGHUP));
    try (Statement statement = primary.createStatement()) {
      statement.execute("select pg_log_standby_snapshot()");
    } catch (SQLException e) {
      LOGGER.debug("the copies wait for the primary's own records", e);
    }
  }

  private void release() {
    if (holder != null) {
      holder.close();
      holder = null;
    }
  }

  @Override
  public void close() {
    release();
    try {
      primary.close();
    } catch (SQLException e) {
      // The primary has already closed the connection.
    }
  }
}
