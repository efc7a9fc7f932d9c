package dev.primacy.simulation.postgres;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.TIMELINE_IDS;

import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.engine.SeededRandom;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simulated data directory: the part of a server that remains when none of its processes run. */
final class SimulatedDataDirectory {

  /**
   * The content of {@code N.history}. A neutral file contains no history, but reserves its number.
   */
  record HistoryFile(@Nullable Lineage lineage, Optional<OrderedTimeline> standsFor) {
    HistoryFile(Lineage lineage) {
      this(lineage, Optional.empty());
    }

    boolean isNeutral() {
      return lineage == null;
    }
  }

  final long systemId;
  SimulatedWalRecord written;
  SimulatedWalRecord flushed;

  /**
   * This many bytes of the next record are flushed as well, because WAL is sent and written in
   * pages.
   */
  long partBytes;

  /**
   * How far a standby has replayed. Null if recovery needs all WAL to become consistent, as in a
   * copy or a former primary.
   */
  @Nullable SimulatedWalRecord consistentAt;

  Optional<Upstream> upstream = Optional.empty();
  Optional<SimulatedArchive> archive = Optional.empty();
  SimulatedReplayBlockReason hold = SimulatedReplayBlockReason.NONE;
  SimulatedSyncStandbyNames names = SimulatedSyncStandbyNames.SENTINEL;
  boolean standbySignal;
  boolean wasPrimary;

  /** The value in the configuration file. */
  boolean synchronousCommit = true;

  /** When its volume is mounted, in microseconds. Until then the directory seems to be missing. */
  long mountedAt;

  /** The new database cluster is not complete yet, so the agent finds no data here. */
  boolean founding;

  Optional<Position> cleanEnd = Optional.empty();
  OptionalLong token = OptionalLong.empty();

  final SimulatedSlots slots;

  /** {@code primary_slot_name}; empty for none. */
  String slotName = "";

  /** Keyed by timeline number, because PostgreSQL knows no more of a timeline. */
  final TreeMap<Integer, HistoryFile> histories = new TreeMap<>();

  /** The timeline that the next promotion is to begin, as the agent wrote it down. */
  Optional<Timeline> next = Optional.empty();

  SimulatedDataDirectory(long systemId, SimulatedWalRecord end) {
    this.systemId = systemId;
    this.written = end;
    this.flushed = end;
    this.slots = new SimulatedSlots(end.end());
  }

  /** Copies everything, including the settings, like a backup. */
  SimulatedDataDirectory copy() {
    SimulatedDataDirectory copy = new SimulatedDataDirectory(systemId, flushed);
    copy.upstream = upstream;
    copy.slotName = slotName;
    copy.archive = archive;
    copy.hold = hold.afterRestart();
    copy.names = names;
    copy.standbySignal = standbySignal;
    copy.wasPrimary = wasPrimary;
    copy.founding = founding;
    copy.cleanEnd = cleanEnd;
    copy.token = token;
    copy.histories.putAll(histories);
    copy.next = next;
    return copy;
  }

  /**
   * The timeline to which recovery would go: from its own timeline upwards, up to the last number
   * without a gap.
   */
  int newestTimeline() {
    int at = written.timeline().number();
    while (histories.containsKey(at + 1)) {
      at++;
    }
    return at;
  }

  /**
   * The timeline that a promotion would begin now: the next number without a history file. A
   * timeline that was begun by hand gets a random id.
   *
   * <p>Without IDs, its WAL would pass for that of the ordered timeline with the same number.
   */
  Timeline timelineAfterPromotion(SeededRandom random, Safeguards safeguards) {
    int number = newestTimeline() + 1;
    if (safeguards.isOff(TIMELINE_IDS)) {
      return new Timeline(number, number);
    }
    return next.filter(planned -> planned.number() == number)
        .orElseGet(() -> new Timeline(number, random.between(1L << 61, 1L << 62)));
  }

  /**
   * Whether the server can start. Its own WAL must be on the history of the newest timeline in the
   * history files. Otherwise PostgreSQL reports that the requested timeline is not a child of this
   * server's history.
   */
  boolean canStart() {
    int newest = newestTimeline();
    if (newest == written.timeline().number()) {
      return true;
    }
    HistoryFile file = histories.get(newest);
    return file != null && file.lineage() != null && file.lineage().contains(written.position());
  }
}
