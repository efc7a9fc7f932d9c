package dev.primacy.agent.server.lifecycle;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;

/**
 * Removes the copies of logical slots from a standby that is about to cascade. PostgreSQL would no
 * longer advance them, so they would keep WAL. It refuses to drop them while the server runs.
 */
public record SynchronizedCopies(LocalInstance instance) {
  // An invalid copy keeps no WAL. Columns that older versions lack are read from JSON.
  private static final String COPIES =
      """
      select slot_name from pg_replication_slots s, to_jsonb(s) j
      where (j->>'synced')::bool and not temporary and j->>'invalidation_reason' is null order by 1
      """;

  /**
   * Succeeds at once if the standby has no such copies. Otherwise stops the server, removes the
   * copies and fails; the server is attached after its next start.
   */
  public EffectOutcome remove(Deadline deadline) throws IOException, SQLException {
    List<String> names = instance.session().query(COPIES, row -> row.getString(1));
    if (names.isEmpty() || !instance.readState().inRecovery()) {
      return EffectOutcome.DONE;
    }
    Path slots = instance.config().dataDir().resolve("pg_replslot");
    return new ServerStopper(instance)
        .stop(deadline)
        .then(() -> {
          for (String name : names) {
            // PostgreSQL drops a slot in this way, and deletes such a directory when it starts.
            DurableFiles.move(slots.resolve(name), slots.resolve(name + ".tmp"));
          }
          return EffectOutcome.failed(
              "a cascading standby cannot keep its copies of the logical slots %s; PostgreSQL starts again without them"
                  .formatted(String.join(", ", names)));
        });
  }
}
