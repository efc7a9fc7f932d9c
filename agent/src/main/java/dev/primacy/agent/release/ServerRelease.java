package dev.primacy.agent.release;

import dev.primacy.agent.backlog.ReleasedBacklog;
import dev.primacy.agent.slots.ReleasedSlots;
import dev.primacy.agent.systemd.FormerUnits;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.WalOriginals;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.StandbyNote;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Libc;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a server go, whether it runs or not. It is never started, stopped or promoted. Each step can
 * be repeated, and the token goes last.
 */
public final class ServerRelease {

  private static final Logger LOGGER = LoggerFactory.getLogger(ServerRelease.class);
  private static final Duration INTERVAL = Duration.ofMillis(10);

  private final LocalInstance instance;
  private final DataDirectory directory;

  public ServerRelease(LocalInstance instance) {
    this.instance = instance;
    this.directory = instance.directory();
  }

  /**
   * @param asPrimary whether the managers know this node as the primary. A replaced primary keeps
   *     its {@code standby.signal}, so that a restart makes no second one
   */
  public EffectOutcome run(boolean asPrimary, Deadline deadline) throws IOException, SQLException {
    // The agent may have been away while an operator restored a backup with the same token.
    boolean isRestored = Files.exists(directory.path().resolve("recovery.signal"));
    return (isRestored
            ? EffectOutcome.DONE
            : new ReleasedSlots(instance)
                .leaveCascade(deadline)
                .then(() -> release(asPrimary, deadline)))
        .then(() -> {
          new FormerUnits(instance.config()).giveBack();
          directory.forgetOwner();
          LOGGER.info("PostgreSQL on this node needs Primacy no more; the agent only observes it");
          return EffectOutcome.DONE;
        });
  }

  private EffectOutcome release(boolean asPrimary, Deadline deadline)
      throws IOException, SQLException {
    Optional<Postmaster> running = instance.postmaster();
    boolean writes =
        running.isPresent()
            ? !instance.state().inRecovery()
            : directory.hasRunAsPrimary() && !hasUpstream();
    if (asPrimary && writes) {
      directory.removeStandbySignal();
    }
    ReleasedSlots slots = new ReleasedSlots(instance);
    slots.dropUnattended(writes || asPrimary);
    ReleasedBacklog.end(directory, !writes && hasUpstream());
    tidyWal(running.isPresent());

    PlainSettings plain = new PlainSettings(instance.config());
    Map<String, String> settings = new ReleasedSecrets(instance.config()).copy();
    settings.putAll(new StartOptions(directory).raisedLimits());
    boolean streams = running.isPresent() && instance.state().streaming();
    if (streams) {
      slots.unusedOnPrimary().ifPresent(slot -> settings.put(OwnedSettings.PRIMARY_SLOT, slot));
    }
    boolean reconnects = streams && settings.containsKey(OwnedSettings.PRIMARY_CONNINFO);
    List<Integer> receivers = reconnects ? running.orElseThrow().receivers() : List.of();
    return new OwnedSettings(instance)
        .put(settings, deadline)
        .then(() -> {
          if (reconnects) {
            awaitNewStream(running.orElseThrow(), receivers, deadline);
          }
          new StartOptions(directory).removeOwned(instance.config());
          plain.write(writes && (asPrimary || running.isPresent()));
          running.ifPresent(server -> server.signal(Libc.SIGHUP));
          return EffectOutcome.DONE;
        });
  }

  /**
   * With PostgreSQL's own interval, a receiver that finds its slot still in use would wait for 5 s.
   */
  private void awaitNewStream(Postmaster server, List<Integer> old, Deadline deadline)
      throws IOException, SQLException {
    boolean _ =
        deadline
            .orIn(instance.config().times().effect())
            .await(INTERVAL, () -> !server.receivers().equals(old) && instance.state().streaming());
  }

  private boolean hasUpstream() throws IOException {
    return !directory.autoConf().value(OwnedSettings.PRIMARY_CONNINFO).orElse("").isBlank();
  }

  /** Does what the agent would do before the next start. */
  private void tidyWal(boolean runs) throws IOException {
    HistoryFiles history = directory.history();
    history.forgetPreparations();
    for (HistoryFiles.Fork ancestor : history.forks(history.newestNumber())) {
      boolean _ = history.restoreOriginal(ancestor.timeline());
    }
    WalEndAtFollow held = new WalEndAtFollow(directory);
    if (!runs) {
      held.restore(new WalOriginals(instance)::keep);
    }
    held.forget();
    new StandbyNote(directory).delete();
  }
}
