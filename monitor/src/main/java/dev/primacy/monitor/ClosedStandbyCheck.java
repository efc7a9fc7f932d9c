package dev.primacy.monitor;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.IntactWal;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ConnInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;

/**
 * Examines by its files a standby that has started but lets nobody in. PostgreSQL first needs a
 * complete list of the running transactions. While one of them has more than 64 savepoints, the
 * list is incomplete, and only the primary can send a newer one. So such a server has to follow its
 * primary, or become primary itself, before anybody can ask it.
 *
 * <p>The same holds for a standby that has replayed an exclusive lock on a system catalog, for
 * example of {@code VACUUM FULL}. Sessions wait for the lock, and only later WAL releases it.
 */
final class ClosedStandbyCheck {

  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration EXAMINATION_INTERVAL = Duration.ofMinutes(1);
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** PostgreSQL's word for a server that lets nobody in yet. */
  private static final String CLOSED = "starting";

  private static final Upstream UNKNOWN = new Upstream("", "");

  private final LocalInstance instance;
  private final IncarnationObservations observations;
  private final BackgroundTask examination = BackgroundTask.create("closed-standby");
  private long incarnation;
  private long lockedIncarnation;
  private long toExamine; // an incarnation, or 0
  private String progress = "";

  ClosedStandbyCheck(LocalInstance instance, IncarnationObservations observations) {
    this.instance = instance;
    this.observations = observations;
  }

  static final Trouble NOT_OPEN =
      new Trouble(
          Trouble.Kind.STANDBY_NOT_OPEN,
          "PostgreSQL accepts no connections yet: it still replays WAL, or waits until a transaction"
              + " with many savepoints has ended on the primary");

  static final Trouble LOCKED =
      new Trouble(
          Trouble.Kind.CATALOG_LOCKED,
          "PostgreSQL answers no session: a transaction of the primary has locked a system catalog, for"
              + " example with VACUUM FULL; nothing is lost, and the lock ends with that transaction or"
              + " with a failover");

  /** Returns empty unless the server is a standby whose sessions wait for a lock. */
  Optional<ObservedServer> findLocked(Postmaster running) throws IOException {
    boolean locked =
        instance.directory().runsAsStandby()
            && running.hasWaitingLocalSession(instance.config().admin().user());
    observations.setLockedOut(locked);
    if (!locked) {
      return Optional.empty();
    }
    Optional<Upstream> upstream = readUpstream(running);
    if (upstream.isPresent()) {
      return Optional.of(new ObservedServer.Unresponsive(LOCKED.message(), upstream));
    }
    if (lockedIncarnation != running.incarnation()) {
      lockedIncarnation = running.incarnation();
      examination.postpone(Duration.ZERO);
    }
    Optional<Position> end = observations.findClosedStandbyWalEnd(running);
    if (end.isEmpty()) {
      toExamine = running.incarnation();
      return Optional.of(new ObservedServer.Unresponsive(LOCKED.message()));
    }
    return Optional.of(buildDetachedStandby(end.get()));
  }

  /** Returns empty if the server has just started, or is no standby. */
  Optional<ObservedServer> observe(Postmaster running) throws IOException {
    if (!(running.status().equals(CLOSED) || running.isWarmStandby())
        || !instance.directory().startsAsStandby()) {
      return Optional.empty();
    }
    Optional<Position> end = observations.findClosedStandbyWalEnd(running);
    if (end.isEmpty()) {
      String now = running.readRecoveryProgress();
      if (running.isWarmStandby()) {
        // A warm standby will never accept sessions by itself, so it is examined at once.
        examination.postpone(Duration.ZERO);
      } else if (incarnation != running.incarnation() || now.isEmpty() || !progress.equals(now)) {
        incarnation = running.incarnation();
        progress = now;
        examination.postpone(STALL_TIMEOUT);
      }
      toExamine = running.incarnation();
    }
    if (end.isEmpty()) {
      return Optional.empty();
    }
    Optional<Upstream> upstream = readUpstream(running);
    return Optional.of(
        upstream.isEmpty()
            ? buildDetachedStandby(end.get())
            : new ObservedServer.Unresponsive(NOT_OPEN.message(), upstream));
  }

  private ObservedServer buildDetachedStandby(Position end) throws IOException {
    return new ObservedServer.Standby(
        end,
        instance.directory().historyFiles().readLineage(end.timeline().number()),
        true,
        Optional.empty(),
        false,
        Optional.empty(),
        Lsn.ZERO, // unknown; among equals, any other node is preferred as the new primary
        Epoch.NONE,
        false,
        false);
  }

  /**
   * Begins to search for the end of the WAL, if the last observation lacked it. That may correct a
   * history file.
   */
  void examineIfDue() {
    long wanted = toExamine;
    toExamine = 0;
    if (wanted != 0) {
      examination.start(
          EXAMINATION_INTERVAL,
          () -> instance.gate().run(ChangeKind.STATE_FILES, () -> findWalEnd(wanted)));
    }
  }

  private void findWalEnd(long forIncarnation) {
    try {
      IntactWal.findEnd(
              instance.config(),
              new WalFileBackups(instance)::saveCopy,
              Deadline.after(TIMEOUT, () -> !instance.gate().allows(ChangeKind.STATE_FILES)))
          .ifPresent(end -> observations.recordClosedStandbyWalEnd(forIncarnation, end));
    } catch (IOException e) {
      // The next attempt follows. Until then the server counts as one that does not answer.
    }
  }

  /**
   * Returns the upstream that the server uses, according to {@code postgresql.auto.conf}. The
   * server has read that file at its start, and again if the file was changed since. If the file
   * was changed and now names no upstream, the result is unknown: the server may not have read it.
   */
  private Optional<Upstream> readUpstream(Postmaster running) throws IOException {
    AutoConf file = instance.directory().readAutoConf();
    Optional<Upstream> named =
        file.getValue(OwnedSettings.PRIMARY_CONNINFO)
            .flatMap(ConnInfo::parseUpstream)
            .or(() ->
                file.getValue(OwnedSettings.RESTORE_COMMAND)
                    .filter(command -> !command.isBlank())
                    .map(_ -> Upstream.ARCHIVE));
    long changed = Files.getLastModifiedTime(instance.directory().autoConfFile()).toMillis() / 1000;
    return named.isEmpty() && changed > running.startSeconds() ? Optional.of(UNKNOWN) : named;
  }
}
