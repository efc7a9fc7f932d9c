package dev.primacy.replication;

import dev.primacy.os.Deadline;
import dev.primacy.postgres.EffectOutcome;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.LocalServerSettings;
import dev.primacy.postgres.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Proves that the checkpointer process has applied the last configuration reload. It requests a
 * checkpoint and waits until that has begun, because the checkpointer reads its configuration
 * first. It does not wait for the end of the checkpoint, which may take minutes.
 */
final class CheckpointerReload {

  private static final Duration INTERVAL = Duration.ofMillis(1);

  private final LocalInstance instance;

  CheckpointerReload(LocalInstance instance) {
    this.instance = instance;
  }

  EffectOutcome prove(Deadline deadline) throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    // A new session: before the postmaster creates it, it has signalled the reload to all
    // processes.
    SuperuserSession asking = SuperuserSession.open(config, config.times().effect());
    int pid = asking.one("select pg_backend_pid()", row -> row.getInt(1));
    AtomicBoolean ended = new AtomicBoolean();
    Thread.ofVirtual().name("checkpoint").start(() -> checkpoint(asking, ended));
    SuperuserSession session = instance.session();
    return EffectOutcome.doneIf(
        deadline.await(INTERVAL, () -> ended.get() || waitsForItsEnd(session, pid)),
        "the checkpointer has not loaded the rule");
  }

  private static boolean waitsForItsEnd(SuperuserSession session, int pid) throws SQLException {
    return session.one(
        "select count(*) from pg_stat_get_activity(%d) where wait_event = 'CheckpointDone'"
            .formatted(pid),
        row -> row.getInt(1) > 0);
  }

  private static void checkpoint(SuperuserSession asking, AtomicBoolean ended) {
    try (asking) {
      asking.answerAnyTime();
      asking.execute("checkpoint");
      ended.set(true);
    } catch (SQLException e) {
      // Nothing is proven, so the caller waits until its deadline.
    }
  }
}
