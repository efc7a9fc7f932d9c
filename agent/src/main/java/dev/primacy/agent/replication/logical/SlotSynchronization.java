package dev.primacy.agent.replication.logical;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.slots.LogicalSlot;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helps PostgreSQL's slot sync worker on a standby to make usable copies soon. */
final class SlotSynchronization implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(SlotSynchronization.class);

  private static final Duration HOLD_TIMEOUT = Duration.ofMinutes(1);
  // Each attempt of the worker writes to the server's log, and a consumer may be away for days.
  private static final int QUICK_ATTEMPTS = 30;
  private static final int THEN_EVERY = 15;
  private static final String WORKER =
      "select pid from %s a where backend_type = 'slotsync worker'"
          .formatted(ActivityViews.SERVER_PROCESSES);

  private final LocalInstance instance;
  private final Upstream upstream;
  private final Connection primary;
  private @Nullable SuperuserSession holder;
  private Deadline holdUntil = Deadline.after(Duration.ZERO);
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

  List<String> readSlotsOfPrimary() throws SQLException {
    return LogicalSlot.listReady(LogicalSlotReader.read(primary));
  }

  static List<Integer> listWorkerPids(SuperuserSession session) throws SQLException {
    return session.query(WORKER, row -> row.getInt(1));
  }

  /**
   * Releases the position that {@link #holdPosition} keeps, once every wanted slot has a copy or
   * the time is up.
   */
  void recordProgress(List<LogicalSlot> local, List<String> wanted) {
    List<LogicalSlot> copies = local.stream().filter(LogicalSlot::synced).toList();
    if (holdUntil.hasPassed()
        || copies.stream().map(LogicalSlot::name).toList().containsAll(wanted)) {
      releaseHeldPosition();
    }
    attempts = LogicalSlot.listReady(copies).equals(wanted) ? 0 : attempts;
  }

  /** Returns false if this server no longer streams from its upstream, and so keeps the slot. */
  boolean dropOriginal(SuperuserSession session, String slot) throws SQLException {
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
            .formatted(
                SqlText.quoteLiteral(slot), SqlText.quoteLiteral(sender.host()), sender.port());
    boolean dropped = session.executeAndCount(drop) > 0;
    if (dropped) {
      LOGGER.info("the logical slot {} has moved to the new primary, so it is dropped here", slot);
    }
    return dropped;
  }

  /**
   * Keeps the slot's WAL and catalog rows in a temporary slot, so that the copy can begin there.
   * Otherwise it is usable only when the consumer has read everything up to now.
   */
  private void holdPosition(String slot) {
    try {
      if (holder == null) {
        holder = SuperuserSession.open(instance.config(), instance.config().times().busyTimeout());
      }
      holdUntil = Deadline.after(HOLD_TIMEOUT);
      holder.execute(
          "select pg_copy_logical_replication_slot(%1$s, 'held_by_primacy_' || md5(%1$s), true)"
              .formatted(SqlText.quoteLiteral(slot)));
    } catch (SQLException e) {
      LOGGER.debug("the copy of {} begins at a later position", slot, e);
    }
  }

  /**
   * A copy becomes usable when its consumer has passed two records of the running transactions. A
   * primary writes one every 15 s, and none while it is idle. The worker sleeps for up to 30 s.
   */
  void speedUpCopies(SuperuserSession session) throws SQLException {
    if (++attempts > QUICK_ATTEMPTS && attempts % THEN_EVERY != 0) {
      return;
    }
    listWorkerPids(session).forEach(pid -> Libc.kill(pid, Libc.SIGHUP));
    try {
      Queries.execute(primary, "select pg_log_standby_snapshot()");
    } catch (SQLException e) {
      LOGGER.debug("the copies wait for the primary's own records", e);
    }
  }

  private void releaseHeldPosition() {
    if (holder != null) {
      holder.close();
      holder = null;
    }
  }

  @Override
  public void close() {
    releaseHeldPosition();
    try {
      primary.close();
    } catch (SQLException e) {
      // The primary has already closed the connection.
    }
  }
}
