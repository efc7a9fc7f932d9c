package dev.primacy.fencing;

import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Stops a standby from receiving WAL, also after restarts, until it is attached again. A
 * configuration reload is not enough: while replay was paused or in conflict, the receiver
 * continued to acknowledge the old primary's commits. So the settings are changed first, and then
 * the receiver is terminated by a signal.
 */
public record StandbyDetacher(LocalInstance instance, IncarnationObservations observations) {

  private static final Duration INTERVAL = Duration.ofMillis(1);

  public EffectOutcome detach(Deadline deadline) throws SQLException, IOException {
    SettingsWriter settings = new SettingsWriter(instance);
    Map<String, String> table = OwnedSettings.buildDetachedSettings(instance.config());
    // The slot name stays unchanged. It has no effect without an upstream, and changing it twice
    // would slow a failover down.
    table.remove(OwnedSettings.PRIMARY_SLOT);
    Optional<Postmaster> running = instance.findPostmaster();
    if (running.isEmpty()) {
      settings.write(table);
      return EffectOutcome.DONE;
    }
    if (!running.get().acceptsSessions()) {
      return detachWithoutSession(running.get(), settings, table);
    }
    ServerState state = instance.readState();
    if (!state.inRecovery()) {
      return EffectOutcome.failed("the server runs as a primary");
    }
    observations.observe(state);
    boolean silent =
        !state.receiver()
            && !state.mayRestoreFromArchive()
            && state.settings().primaryConninfo().isBlank();
    EffectOutcome loaded = settings.writeAndReload(table, deadline);
    if (loaded instanceof EffectOutcome.Failed || silent) {
      return loaded;
    }
    return terminateWalReceivers(running.get(), deadline);
  }

  /**
   * Does everything that is possible without a session. It reports a failure, because success
   * cannot be checked.
   */
  private static EffectOutcome detachWithoutSession(
      Postmaster postmaster, SettingsWriter settings, Map<String, String> table)
      throws IOException {
    settings.write(table);
    SettingsWriter.reload(postmaster);
    for (int pid : postmaster.listWalReceiverPids()) {
      Libc.kill(pid, Libc.SIGTERM);
    }
    return EffectOutcome.failed(
        "PostgreSQL accepts no connections; its status is '" + postmaster.status() + "'");
  }

  private EffectOutcome terminateWalReceivers(Postmaster postmaster, Deadline deadline)
      throws SQLException, IOException {
    SuperuserSession session = instance.session();
    boolean gone =
        deadline.await(
            INTERVAL,
            () -> {
              List<Integer> receivers = listWalReceiverPids(session);
              receivers.forEach(pid -> Libc.kill(pid, Libc.SIGTERM));
              return receivers.isEmpty() && postmaster.listWalReceiverPids().isEmpty();
            });
    if (gone) {
      terminateSlotSyncWorker(session);
      new WalEndAtFollow(instance.directory()).restore(new WalFileBackups(instance)::saveCopy);
    }
    return EffectOutcome.doneIf(gone, "the WAL receiver process does not exit");
  }

  /**
   * A slot sync worker that waits for a silent primary ignores the reload. It would never turn to
   * the next primary, and a promotion would wait for its end.
   */
  private static void terminateSlotSyncWorker(SuperuserSession session) throws SQLException {
    session
        .query(
            "select pid from %s a where backend_type = 'slotsync worker'"
                .formatted(ActivityViews.SERVER_PROCESSES),
            row -> row.getInt(1))
        .forEach(pid -> Libc.kill(pid, Libc.SIGTERM));
  }

  /** Lists all receivers, including one that is still connecting. */
  private static List<Integer> listWalReceiverPids(SuperuserSession session) throws SQLException {
    return session.query(
        "select pid from %s a where backend_type = 'walreceiver'"
            .formatted(ActivityViews.SERVER_PROCESSES),
        row -> row.getInt(1));
  }
}
