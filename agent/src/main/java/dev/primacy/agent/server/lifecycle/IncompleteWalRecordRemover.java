package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.WalEndFinder;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.wal.CompleteWalRecords;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Removes the last WAL record of a standby if the record is incomplete and continues in the next
 * segment. A standby often has such a record if its primary fails during a bulk load.
 *
 * <p>The next primary's timeline begins before this record. But PostgreSQL asks the next primary
 * only for the rest of the record, in the next segment. If that segment does not exist yet, the
 * standby receives nothing, and commits wait for it. If it exists, the standby acknowledges WAL
 * that it does not have, and PostgreSQL 15 panics. Without the record, PostgreSQL asks for all the
 * WAL that it lacks. The server must be stopped for this; the agent then starts it again.
 */
record IncompleteWalRecordRemover(LocalInstance instance) {

  /**
   * Returns where such a record begins; empty if there is none, or if the end of the server's WAL
   * is not known yet.
   */
  Optional<Position> find(IncarnationObservations observations, ServerState state)
      throws IOException {
    Optional<Lsn> last = observations.findFinalWalEnd(state);
    if (last.isEmpty()) {
      return Optional.empty();
    }
    CompleteWalRecords records =
        new CompleteWalRecords(
            instance.directory().walDirectory(), state.settings().segmentBytes());
    Optional<Position> end = WalEndFinder.findEndUpTo(instance.directory(), last.get(), state);
    return end.isPresent()
            && records.continuesInNextSegment(end.get().timeline().number(), end.get().lsn())
        ? end
        : Optional.empty();
  }

  /** Stops the server, and removes the record that begins at {@code start}. */
  EffectOutcome remove(Position start, Deadline deadline) throws SQLException, IOException {
    EffectOutcome stopped = new ServerStopper(instance).stop(deadline);
    if (stopped instanceof EffectOutcome.Done) {
      instance
          .directory()
          .segments()
          .removeIncomplete(start, new WalFileBackups(instance)::saveCopy);
    }
    return stopped;
  }
}
