package dev.primacy.agent.adoption.release;

import dev.primacy.agent.archive.backlog.ReleasedBacklog;
import dev.primacy.agent.replication.slots.ReleasedSlots;
import dev.primacy.agent.server.lifecycle.StandbyAttacher;
import dev.primacy.agent.server.systemd.FormerUnits;
import dev.primacy.core.effect.LocalEffect.LetGo;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.Goal;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.ApplyDelay;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.config.ArchiveGuard;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AgentFile.Fates;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DurabilityFile;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ConnInfo;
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

  public EffectOutcome run(LetGo step, Deadline deadline) throws IOException, SQLException {
    // The agent may have been away while an operator restored a backup with the same token.
    boolean isRestored = Files.exists(directory.path().resolve("recovery.signal"));
    if (!isRestored) {
      removeDurabilityFile();
      ArchiveGuard.remove(instance.config());
      if (needsStandbySignal(step)) {
        directory.putStandbySignal();
      }
    }
    return (isRestored
            ? EffectOutcome.DONE
            : new ReleasedSlots(instance)
                .leaveCascade(step.otherPrimary().map(Goal.OtherPrimary::address), deadline)
                .then(() -> redirectStandby(step, deadline))
                .then(() -> release(step, deadline)))
        .then(() -> {
          new FormerUnits(instance.config()).reenable();
          AgentFile.deleteStale(Fates::atRelease, instance.config());
          LOGGER.info("PostgreSQL on this node needs Primacy no more; the agent only observes it");
          return EffectOutcome.DONE;
        });
  }

  /**
   * Deletes the durability file, after copying the settings that {@code postgresql.auto.conf}
   * lacks. After {@code ALTER SYSTEM RESET}, only the durability file may have the rule that is in
   * force.
   */
  private void removeDurabilityFile() throws IOException {
    DurabilityFile file = new DurabilityFile(directory);
    Map<String, String> reset = file.read().settings();
    reset.keySet().removeAll(directory.readAutoConf().settings().keySet());
    if (!reset.isEmpty()) {
      new SettingsWriter(instance).write(reset);
    }
    file.delete();
  }

  /**
   * Lets a standby follow the released primary, or else no server: it would acknowledge the commits
   * of an old primary that starts again. An upstream that the operator has set stays.
   */
  private EffectOutcome redirectStandby(LetGo step, Deadline deadline)
      throws IOException, SQLException {
    if (step.otherPrimary().isEmpty()
        || (hasUpstream() && !hasUpstreamOfAgent())
        || runsAsPrimary()) {
      return EffectOutcome.DONE;
    }
    Goal.OtherPrimary primary = step.otherPrimary().get();
    if (ConnInfo.parseUpstream(readConninfo())
        .filter(u -> u.primaryAddress().equals(primary.address()))
        .isPresent()) {
      return EffectOutcome.DONE;
    }
    Optional<Address> address = Address.parse(primary.address());
    String wanted =
        primary.applicationName().isPresent() && address.isPresent()
            ? StandbyAttacher.buildConninfo(
                    instance.config(), address.get(), primary.applicationName().get())
                .format()
            : "";
    return new SettingsWriter(instance)
        .writeAndReload(
            Map.of(OwnedSettings.PRIMARY_CONNINFO, wanted, OwnedSettings.PRIMARY_SLOT, ""),
            deadline);
  }

  /**
   * Whether this server must not start as a primary. A pause and a promotion by hand both remove
   * {@code standby.signal}. After an unfinished adoption, the roles are still the operator's.
   */
  private boolean needsStandbySignal(LetGo step) throws IOException {
    boolean wasManaged =
        hasUpstreamOfAgent()
            || new PlainSettings(instance.config()).wasManaged(directory.readAutoConf().settings());
    return step.otherPrimary().isPresent()
        || (!step.asPrimary() && wasManaged && instance.findPostmaster().isEmpty());
  }

  private boolean runsAsPrimary() throws IOException, SQLException {
    return instance.findPostmaster().isPresent() && !instance.readState().inRecovery();
  }

  private EffectOutcome release(LetGo step, Deadline deadline) throws IOException, SQLException {
    new ApplyDelay(instance).setSuspended(false);
    boolean asPrimary = step.asPrimary();
    Optional<Postmaster> running = instance.findPostmaster();
    boolean writes =
        running.isPresent()
            ? !instance.readState().inRecovery()
            : directory.hasRunAsPrimary() && !hasUpstream();
    if (asPrimary && writes) {
      directory.removeStandbySignal();
    }
    ReleasedSlots slots = new ReleasedSlots(instance);
    slots.dropUnattended(
        asPrimary || (writes && (running.isPresent() || step.otherPrimary().isEmpty())));
    ReleasedBacklog.cleanUp(directory, !writes && hasUpstream() && !directory.hasRunAsPrimary());
    cleanUpWal(running.isPresent());

    PlainSettings plain = new PlainSettings(instance.config());
    Map<String, String> settings = new ReleasedSecrets(instance.config()).copy();
    settings.putAll(new StartOptions(directory).readRaisedLimits());
    boolean streams = running.isPresent() && instance.readState().isStreaming();
    if (streams || step.otherPrimary().isPresent()) {
      slots
          .findUnusedSlotOnPrimary()
          .ifPresent(slot -> settings.put(OwnedSettings.PRIMARY_SLOT, slot));
    }
    boolean reconnects = streams && settings.containsKey(OwnedSettings.PRIMARY_CONNINFO);
    List<Integer> receivers = reconnects ? running.orElseThrow().listWalReceiverPids() : List.of();
    return new SettingsWriter(instance)
        .writeAndReload(settings, deadline)
        .then(() -> {
          if (reconnects) {
            awaitNewStream(running.orElseThrow(), receivers, deadline);
          }
          new StartOptions(directory).removeOwned(instance.config());
          plain.write(new SettingsWriter(instance), writes && (asPrimary || running.isPresent()));
          new SettingsWriter(instance).reload();
          return EffectOutcome.DONE;
        });
  }

  /**
   * Waits until a new WAL receiver streams, before the release restores PostgreSQL's own retry
   * interval. With that interval, a receiver that finds its slot still in use would wait for 5 s.
   */
  private void awaitNewStream(Postmaster server, List<Integer> old, Deadline deadline)
      throws IOException, SQLException {
    boolean _ =
        deadline
            .limitTo(instance.config().times().effect())
            .await(
                INTERVAL,
                () ->
                    !server.listWalReceiverPids().equals(old)
                        && instance.readState().isStreaming());
  }

  private boolean hasUpstream() throws IOException {
    return !readConninfo().isBlank();
  }

  private boolean hasUpstreamOfAgent() throws IOException {
    return readConninfo().contains(instance.config().passFile().toString());
  }

  private String readConninfo() throws IOException {
    return directory.readAutoConf().getValue(OwnedSettings.PRIMARY_CONNINFO).orElse("");
  }

  /** Does what the agent would do before the next start. */
  private void cleanUpWal(boolean runs) throws IOException {
    HistoryFiles history = directory.historyFiles();
    history.forgetPreparations();
    for (HistoryFiles.Fork ancestor : history.readForks(history.findNewestNumber())) {
      boolean _ = history.restoreOriginal(ancestor.timeline());
    }
    if (!runs) {
      new WalEndAtFollow(directory).restore(new WalFileBackups(instance)::saveCopy);
    }
  }
}
