package dev.primacy.core.node;

import java.time.Duration;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Backups, long transactions and other work on a server that operators should know of before a
 * switchover. Its agent reports them. No decision depends on them.
 *
 * @param unarchived number of complete WAL files that the archiver has not taken yet
 * @param archiverFails whether the archiver's last attempt failed
 * @param longTransactions number of transactions older than {@link #LONG_TRANSACTION}
 * @param oldestTransaction the age of the oldest of them; zero where there is none
 * @param prepared number of prepared transactions
 * @param backups number of base backups that are being taken from the server
 * @param collations the version of the default collation on this host, by database; only where
 *     there is one and PostgreSQL reports it
 * @param replicationSlots names of the replication slots that outlive their sessions
 */
public record ServerActivity(
    long unarchived,
    boolean archiverFails,
    long longTransactions,
    Duration oldestTransaction,
    long prepared,
    long backups,
    SortedMap<String, String> collations,
    SortedSet<String> replicationSlots,
    ServerInventory inventory) {

  public static final Duration LONG_TRANSACTION = Duration.ofMinutes(1);

  public static final ServerActivity QUIET =
      new ServerActivity(0, false, 0, Duration.ZERO, 0, 0, new TreeMap<>(), new TreeSet<>());

  public ServerActivity {
    collations = Collections.unmodifiableSortedMap(new TreeMap<>(collations));
    replicationSlots = Collections.unmodifiableSortedSet(new TreeSet<>(replicationSlots));
  }

  /** Activity with an empty inventory. */
  public ServerActivity(
      long unarchived,
      boolean archiverFails,
      long longTransactions,
      Duration oldestTransaction,
      long prepared,
      long backups,
      SortedMap<String, String> collations,
      SortedSet<String> replicationSlots) {
    this(
        unarchived,
        archiverFails,
        longTransactions,
        oldestTransaction,
        prepared,
        backups,
        collations,
        replicationSlots,
        ServerInventory.EMPTY);
  }

  public ServerActivity with(ServerInventory found) {
    return new ServerActivity(
        unarchived,
        archiverFails,
        longTransactions,
        oldestTransaction,
        prepared,
        backups,
        collations,
        replicationSlots,
        found);
  }
}
