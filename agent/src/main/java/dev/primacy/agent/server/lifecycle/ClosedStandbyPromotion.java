package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.wal.Position;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Promotes a standby that lets nobody in. It happens after a loss of power on all hosts, if a
 * transaction with many savepoints was running: then no node accepts a connection before one of
 * them is primary. It also happens if the primary fails while it has locked a system catalog.
 *
 * <p>The server keeps the rule that nobody can satisfy until it is primary. So it acknowledges no
 * commit before the agent has loaded the ordered rule over a connection, and has proven it.
 */
public record ClosedStandbyPromotion(LocalInstance instance) {

  private static final Duration INTERVAL = Duration.ofMillis(20);
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  public EffectOutcome run(Promote effect, Position end) throws SQLException, IOException {
    StandbyPromoter promoter = new StandbyPromoter(instance);
    return promoter
        .prepareHistoryFiles(effect, end.timeline().number())
        .then(this::promote)
        .then(() -> promoter.verifyTimeline(effect.timeline()));
  }

  private boolean answersAsPrimary() throws IOException {
    try {
      return !instance.readState().inRecovery();
    } catch (SQLException e) {
      return false; // after a session that timed out, the agent opens none for a second
    }
  }

  /** Does what {@code pg_ctl promote} does, until the server accepts connections as a primary. */
  private EffectOutcome promote() throws SQLException, IOException {
    ServerLogExcerpt serverLog = ServerLogExcerpt.startAtCurrentEnd(instance.config());
    boolean ready =
        instance
            .lock()
            .await(
                instance.lock().createDeadline(TIMEOUT),
                INTERVAL,
                () -> {
                  Optional<Postmaster> running = instance.findPostmaster();
                  if (running.isEmpty()) {
                    return true;
                  }
                  if (running.get().acceptsSessions() && !instance.directory().runsAsStandby()) {
                    return answersAsPrimary();
                  }
                  instance.directory().requestPromotion();
                  running.get().signal(Libc.SIGUSR1);
                  return false;
                });
    if (ready && instance.findPostmaster().isPresent()) {
      return EffectOutcome.DONE;
    }
    EffectOutcome _ =
        new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
    instance.directory().putStandbySignal();
    return EffectOutcome.failed(
        "the server did not become ready as a primary: "
            + serverLog.findRecoveryFailure().orElse("see " + instance.config().serverLog()));
  }
}
