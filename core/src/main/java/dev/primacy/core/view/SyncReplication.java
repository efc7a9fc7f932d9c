package dev.primacy.core.view;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Position;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which synchronous standbys the primary lacks, and what the others have acknowledged.
 *
 * @param missingSince since when each grant in the newest durability rule has had no walsender; a
 *     grant that has one is left out
 * @param shortSince since when fewer standbys have had a walsender than the newest durability rule
 *     requires; empty while there are enough
 * @param unacknowledged WAL that the primary has flushed and too few standbys have acknowledged
 * @param committedAfter the latest time after which no lack of standbys held commits up, by the
 *     primary's reports; empty if none has shown that
 * @param acknowledged the furthest WAL position that was acknowledged under each grant in a
 *     durability rule
 */
public record SyncReplication(
    SortedMap<SyncStandbyGrant, MonoTime> missingSince,
    Optional<MonoTime> shortSince,
    Optional<UnacknowledgedWal> unacknowledged,
    Optional<MonoTime> committedAfter,
    SortedMap<SyncStandbyGrant, Position> acknowledged) {
  public SyncReplication {
    missingSince = Collections.unmodifiableSortedMap(new TreeMap<>(missingSince));
    acknowledged = Collections.unmodifiableSortedMap(new TreeMap<>(acknowledged));
  }
}
