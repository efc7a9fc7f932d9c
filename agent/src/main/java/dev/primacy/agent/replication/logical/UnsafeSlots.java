package dev.primacy.agent.replication.logical;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.SqlText;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops the failover slots that are older than a promotion which may have lost WAL (decision 0033).
 * Their consumers may have saved a position in that WAL, and PostgreSQL would skip every commit of
 * the new timeline up to it, without an error.
 *
 * <p>A standby cannot drop its copies, so this follows the promotion. Until then, {@link
 * SynchronizedStandbySlots#buildStandbySettings} keeps the consumers waiting.
 */
public record UnsafeSlots(LocalInstance instance) {
  private static final Logger LOGGER = LoggerFactory.getLogger(UnsafeSlots.class);

  private static final Duration INTERVAL = Duration.ofMillis(5);
  private static final String OBJECT_IN_USE = "55006";
  // Older versions lack the column failover. The view would wait for a lock on pg_database.
  private static final String FAILOVER_SLOTS =
      "from pg_get_replication_slots() s where (to_jsonb(s)->>'failover')::bool";

  /** Whether the promotion of this standby may leave a slot to {@link #drop}. */
  public boolean mayNeedDropAfter(Timeline next) throws SQLException, IOException {
    return (next.mayHaveLostCommits() || findLastLossyFork().isPresent())
        && instance
            .session()
            .queryOne("select exists (select " + FAILOVER_SLOTS + ")", row -> row.getBoolean(1));
  }

  /** Any promotion of this standby drops the slots that begin at or before this position. */
  Optional<Lsn> findLastLossyFork() throws IOException {
    return instance.directory().historyFiles().readNewestLineage().findLastLossyFork();
  }

  /** Must be called on a primary before its consumers are released. */
  public EffectOutcome drop(Deadline deadline) throws SQLException, IOException {
    int timeline = instance.readState().timeline().orElse(Timeline.FIRST.number());
    Lineage lineage = instance.directory().historyFiles().readLineage(timeline);
    Optional<Lsn> fork = findManualPromotion(lineage).or(lineage::findLastLossyFork);
    List<String> names = fork.isEmpty() ? List.of() : listSlotsUpTo(fork.get());
    if (names.isEmpty()) {
      return EffectOutcome.DONE;
    }
    LostSlotsFile.add(instance.config(), lineage.current(), names);
    for (String name : names) {
      if (!deadline.await(INTERVAL, () -> tryDrop(name))) {
        return EffectOutcome.failed("the consumer of the logical slot " + name + " does not exit");
      }
      LOGGER.warn(
          "the logical slot {} is dropped, because its consumer may have seen commits that a promotion has lost",
          name);
    }
    return EffectOutcome.DONE;
  }

  /** The standby marker remains only after a promotion by hand, and not after an adoption. */
  private Optional<Lsn> findManualPromotion(Lineage lineage) {
    return lineage.current().isOrdered()
            || Files.notExists(new StandbyMarkerFile(instance.directory()).file())
        ? Optional.empty()
        : lineage.branches().reversed().stream().findFirst().map(Position::lsn);
  }

  /** A waiting consumer can advance confirmed_flush_lsn, but not restart_lsn. */
  private List<String> listSlotsUpTo(Lsn fork) throws SQLException, IOException {
    return instance
        .session()
        .query(
            "select slot_name %s and not temporary and restart_lsn <= '%s' order by 1"
                .formatted(FAILOVER_SLOTS, fork),
            row -> row.getString(1));
  }

  private boolean tryDrop(String name) throws SQLException, IOException {
    String slot = FAILOVER_SLOTS + " and slot_name = " + SqlText.quoteLiteral(name);
    try {
      instance.session().execute("select pg_terminate_backend(active_pid) " + slot);
      instance.session().execute("select pg_drop_replication_slot(slot_name) " + slot);
      return true;
    } catch (SQLException e) {
      if (OBJECT_IN_USE.equals(e.getSQLState())) {
        return false;
      }
      throw e;
    }
  }
}
