package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.UnarchivedWal;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.config.HostFileBackup;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AgentFile.Fates;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.postgres.datadir.TestedVersions.Untested;
import dev.primacy.postgres.datadir.WalEndAtFollow;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.DataMover;
import dev.primacy.postgres.disk.SeparateWalDisk;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.SessionOptions;
import dev.primacy.postgres.wal.HistoryFiles;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the data directory by a copy of another node's. The copy is made, verified and completed
 * in a work directory. Only then does it take the place of the old data, which are deleted last.
 */
final class DataDirectoryCloner {

  private static final Logger LOGGER = LoggerFactory.getLogger(DataDirectoryCloner.class);
  private static final Pattern DELTA = Pattern.compile("\\s--delta(?![\\w=-])");
  private static final String NO_SPACE = "No space left on device";

  private final LocalInstance instance;
  private final CloneSlots slots;
  private final Optional<Address> source; // empty in a standby cluster that has only an archive

  private final long token;
  private final Consumer<Copying> progress;
  // This file names the directories that receive the copy's tablespaces, until the copy itself
  // links to them.
  private final Path tablespaceStateFile;
  private volatile boolean hasBegunBaseBackup;

  DataDirectoryCloner(
      LocalInstance instance,
      CloneSlots slots,
      Optional<Address> source,
      long token,
      Consumer<Copying> progress) {
    this.instance = instance;
    this.slots = slots;
    this.source = source;
    this.token = token;
    this.progress = progress;
    this.tablespaceStateFile = AgentFile.CLONE_TABLESPACES.pathIn(instance.config());
  }

  /** Returns the copy that an earlier attempt has left. It is as good as any standby's data. */
  Optional<FinishedCopy> findFinishedCopy() throws IOException {
    return FinishedCopy.find(instance).filter(copy -> copy.token() == token && !copy.isRewound());
  }

  /**
   * Whether a server, or a long restore in its place, has sent files. A refused connection costs it
   * nothing.
   */
  boolean hasBegunBaseBackup() {
    return hasBegunBaseBackup;
  }

  private DataDirectory draftDirectory() throws IOException {
    return new DataDirectory(instance.replacementPaths().cloneDirectory());
  }

  /** Makes a finished copy fit to take the place of the old data. */
  EffectOutcome completeCopy(FinishedCopy copy, Deadline deadline)
      throws SQLException, IOException {
    return new CopyCompletion(instance, slots, source, progress, deadline).complete(copy);
  }

  /**
   * Checks whether the data directory may be replaced. Otherwise the failure contains the reason.
   */
  EffectOutcome checkReplaceable() throws IOException {
    DataDirectory.Contents contents = instance.directory().inspectContents();
    if (contents instanceof DataDirectory.Contents.Foreign foreign) {
      return EffectOutcome.failed(foreign.reason());
    }
    Optional<String> obstacle =
        DataMountCheck.findObstacle(instance.config())
            .or(() ->
                TestedVersions.checkBinaries(instance.config().binDir()).map(Untested::describe));
    if (obstacle.isPresent()) {
      return EffectOutcome.failed(obstacle.get());
    }

    return instance.hasEnded()
        ? EffectOutcome.DONE
        : EffectOutcome.failed(
            "the server still runs and must be stopped first"
                + instance.describeSurvivingProcesses());
  }

  /** Brings the present data up to date with archived WAL, so that no copy is needed. */
  EffectOutcome catchUpFromArchive(Deadline deadline) throws SQLException, IOException {
    DataDirectory data = instance.directory();
    new WalEndAtFollow(data).restore(new WalFileBackups(instance)::saveCopy);
    return RewindAttempts.retryWhileSourceStalls(
            () ->
                new RebuildCatchUp(instance, slots, source, data, progress, deadline)
                    .run(Optional.empty()),
            deadline)
        .then(() -> {
          // The present data are usable again, so the request to delete them no longer applies.
          DurableFiles.delete(instance.config().deleteOldDataSignalFile());
          data.writeToken(token);
          return EffectOutcome.DONE;
        });
  }

  private Address requireSource() throws IOException {
    return source.orElseThrow(() ->
        new IOException(
            "no server can be copied, because source.hosts is not set; set it, or a clone.command that restores a backup"));
  }

  /**
   * Makes the copy from a backup. Only a command with {@code --delta} finds files in its directory:
   * any other would mix them with the backup.
   *
   * @param mayOverwrite whether these may be the files of the present data
   */
  EffectOutcome restoreBackup(String command, boolean mayOverwrite, Deadline deadline)
      throws SQLException, IOException {
    FinishedCopy.forget(instance);

    LocalServerSettings config = instance.config();
    Optional<CopySource> primary = source.map(address -> new CopySource(config, address));
    Optional<CopySource.Identity> identity =
        primary.isEmpty() ? Optional.empty() : Optional.of(primary.get().identifySystem());
    SortedMap<Long, Path> tablespaces =
        primary.isEmpty() ? new TreeMap<>() : primary.get().readTablespaces();
    DataDirectory draft = draftDirectory();
    RestoreDirectory directory = new RestoreDirectory(config, draft);
    boolean delta = DELTA.matcher(command).find();

    boolean reuses =
        delta
            && mayOverwrite
            && instance.directory().inspectContents() instanceof DataDirectory.Contents.Data
            && instance.directory().readMajorVersion() == InstalledVersion.readMajor(config);
    new HostFileBackup(config).save();
    return directory
        .checkTablespaces(tablespaces.values(), reuses)
        .then(() ->
            reuses
                ? moveOldDataAway(draft.path(), DataMover.Purpose.RESTORE, deadline)
                : EffectOutcome.DONE)
        .then(() -> {
          if (!delta || !directory.isReusable(tablespaces)) {
            new CloneLeftovers(instance).delete();
          }
          DurableFiles.delete(tablespaceStateFile);
          directory.prepare();
          Deadline longRestore = Deadline.after(config.times().stallTimeout());
          EffectOutcome restored =
              new CloneCommand(draft.path(), config.times().stallTimeout(), progress, deadline)
                  .run(command);
          // Without a source, no base backup follows that would count as an attempt.
          if (source.isEmpty() && longRestore.hasPassed()) {
            hasBegunBaseBackup = true;
          }
          directory.unlinkWal();
          // Beside old data, the next method is better, because it names a way to make room.
          if (delta && restored instanceof EffectOutcome.Failed && findOldData().isEmpty()) {
            CopySpace.require(draft.path(), 0); // the next attempt goes on with these files
          }
          return restored;
        })
        .then(() -> directory.validateAndCleanUp(identity))
        .then(() -> {
          FinishedCopy restored = new FinishedCopy(token, draft, Optional.empty());
          DurableFiles.delete(restored.manifestFile()); // the command has verified what it can
          draft.sync();
          return completeCopy(restored, deadline);
        });
  }

  private DataMover createMover() throws IOException {
    return DataMover.of(instance.config());
  }

  /** Deletes the old data before the copy is made, if an operator has asked for that. */
  EffectOutcome deleteOldDataIfRequested(Deadline deadline) throws SQLException, IOException {
    Path signal = instance.config().deleteOldDataSignalFile();
    if (Files.notExists(signal)) {
      return EffectOutcome.DONE;
    }
    var _ =
        new CopySource(instance.config(), requireSource())
            .identifySystem(); // throws if nothing can be copied
    new HostFileBackup(instance.config()).save();
    EffectOutcome moved =
        instance.directory().inspectContents() instanceof DataDirectory.Contents.Data
            ? moveOldDataAway(
                instance.replacementPaths().oldDataDirectory(), DataMover.Purpose.DELETE, deadline)
            : EffectOutcome.DONE;
    return moved.then(() -> {
      LOGGER.warn("the old data are deleted before the clone, because {} exists", signal);
      createMover().deleteReplaced();
      DurableFiles.delete(signal);
      return EffectOutcome.DONE;
    });
  }

  /** Moves the present data away before there is a copy, after saving WAL that only they have. */
  private EffectOutcome moveOldDataAway(Path to, DataMover.Purpose purpose, Deadline deadline)
      throws SQLException, IOException {
    new CloneLeftovers(instance).delete();
    DataDirectory draft = draftDirectory();
    DurableFiles.createPrivateDirectories(draft.walDirectory());
    CopySource primary = new CopySource(instance.config(), requireSource());
    CopySource.Identity identity = primary.identifySystem();
    primary.fetchHistory(draft.historyFiles(), identity.timeline());
    return prepareSwap(new DataDirectory.Contents.Data(identity.systemId()), deadline)
        .then(() ->
            instance
                .lock()
                .runEffect(() ->
                    EffectOutcome.doneIf(!deadline.hasPassed(), "the clone was cancelled")
                        .then(this::checkReplaceable)
                        .then(() -> {
                          createMover().moveOut(to, purpose);
                          return EffectOutcome.DONE;
                        })));
  }

  /** Makes the copy from another standby, which also sends the WAL that is written meanwhile. */
  EffectOutcome copyFromStandby(Address standby, Deadline deadline)
      throws SQLException, IOException {
    CopySource primary = new CopySource(instance.config(), requireSource());
    CopySource.Identity wanted = primary.identifySystem();
    slots.releaseAll(); // of a rewind or an earlier attempt
    Optional<Duration> spread = primary.findSpreadCheckpointTime(deadline);
    Duration stallTimeout = instance.config().times().stallTimeout();
    // No progress shows while the backup waits for its checkpoint.
    Duration firstTimeout = stallTimeout.plus(spread.orElse(Duration.ZERO));
    AtomicReference<Deadline> stalled = new AtomicReference<>(Deadline.after(firstTimeout));
    Consumer<Copying> named =
        done -> {
          stalled.set(Deadline.after(stallTimeout));
          progress.accept(done.toBuilder().setMethod("copying the standby " + standby).build());
        };
    try {
      CopySource.Identity found = new CopySource(instance.config(), standby).identifySystem();
      return EffectOutcome.doneIf(
              found.systemId() == wanted.systemId()
                  && found.timeline() == wanted.timeline()
                  && (!primary.mayReadFiles() || primary.hasWalFrom(found.end())),
              "it does not follow the primary")
          .then(() ->
              copy(
                  standby,
                  spread.isPresent(),
                  named,
                  Deadline.after(
                      deadline.remaining(),
                      () ->
                          deadline.hasPassed()
                              || Objects.requireNonNull(stalled.get()).hasPassed()),
                  deadline));
    } catch (SQLException e) {
      return EffectOutcome.failed(FailureText.describe(e));
    }
  }

  /** Makes the copy from the primary. Does not touch the present data. */
  EffectOutcome copyFromPrimary(Deadline deadline) throws SQLException, IOException {
    boolean isSpread =
        new CopySource(instance.config(), requireSource())
            .findSpreadCheckpointTime(deadline)
            .isPresent();
    return copy(requireSource(), isSpread, progress, deadline, deadline);
  }

  /**
   * @param isSpread whether the checkpoint is spread, because an immediate one would stall commits
   */
  private EffectOutcome copy(
      Address from,
      boolean isSpread,
      Consumer<Copying> onProgress,
      Deadline transfer,
      Deadline deadline)
      throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    Path draft = instance.replacementPaths().cloneDirectory();
    new CloneLeftovers(instance).delete();
    Collection<Path> tablespaces = new CopySource(config, from).readTablespaces().values();
    SortedSet<Path> disks = new TreeSet<>(List.of(config.dataDir()));
    for (Path tablespace : tablespaces) {
      Path chosen = Tablespaces.findOriginalLocation(tablespace);
      if (!Files.isDirectory(chosen)) {
        return EffectOutcome.failed(
            "%s has a tablespace in %s, and this host has no such directory; create it for the user that runs PostgreSQL"
                .formatted(from, chosen));
      }
      disks.add(chosen);
    }
    Optional<String> unmounted = DataMountCheck.findUnmounted(tablespaces);
    if (unmounted.isPresent()) {
      return EffectOutcome.failed(unmounted.get());
    }
    instance.replacementPaths().createWork();
    HostOwnedFiles files = new HostOwnedFiles(config);
    files.refresh();
    files.refreshPassFile();

    ProgramRunner backup =
        new ProgramRunner(buildBaseBackupCommand(from, isSpread, draft, tablespaces))
            .endingWithThisProcess()
            .withEnvironment(SessionOptions.buildEnvironment(config, from))
            .withEnglishOutput()
            .onLine(line ->
                CopyProgress.parse(line)
                    .ifPresent(onProgress.andThen(_ -> hasBegunBaseBackup = true)));
    CopySpace space =
        new CopySpace(
            List.copyOf(disks),
            draftDirectory().walDirectory(),
            WalArchive.of(instance).isConfigured(),
            findOldData());
    progress.accept(
        CopyProgress.ofPhase(
            "waiting for a %scheckpoint on %s".formatted(isSpread ? "spread " : "", from)));
    EffectOutcome copied = EffectOutcome.of(backup.runUntil(space::isTooSmall, transfer));
    if (copied instanceof EffectOutcome.Failed failed && failed.reason().contains(NO_SPACE)) {
      return EffectOutcome.failed(
          space.describeFullDisk(
              DiskSpace.measure(config),
              SeparateWalDisk.chooseWalLocation(config).isPresent(),
              failed.reason()));
    }
    return copied
        .then(space::failIfOutOfSpace)
        .then(() -> {
          FinishedCopy finished =
              new FinishedCopy(
                  token,
                  draftDirectory(),
                  space.hasDeletedWal() ? Optional.empty() : Optional.of(findLastSegment()));
          // The manifest must survive a crash, because a copy without a manifest counts as
          // verified.
          DurableFiles.syncDirectory(draft);
          finished.save(instance); // before the primary is asked, which may fail

          if (space.hasDeletedWal()) {
            slots.releaseAll(); // the slot would stand still during the verification
          }

          return completeCopy(finished, deadline);
        });
  }

  private String findLastSegment() throws IOException {
    return DurableFiles.listNames(draftDirectory().walDirectory(), WalFileNames::isSegment).stream()
        .max(Comparator.naturalOrder())
        .orElseThrow(() -> new IOException("the base backup contains no WAL"));
  }

  private Optional<CopySpace.OldData> findOldData() throws IOException {
    return instance.directory().inspectContents() instanceof DataDirectory.Contents.Data
        ? Optional.of(
            new CopySpace.OldData(
                instance.directory().walDirectory(), instance.config().deleteOldDataSignalFile()))
        : Optional.empty();
  }

  private List<String> buildBaseBackupCommand(
      Address from, boolean isSpread, Path draft, Collection<Path> tablespaces)
      throws IOException, SQLException {
    LocalServerSettings config = instance.config();
    List<String> command = new ArrayList<>();
    command.add(config.binaryPath("pg_basebackup").toString());
    command.add("--pgdata=" + draft);
    command.addAll(SeparateWalDisk.buildWaldirOption(config, draft));
    StringBuilder note = new StringBuilder();
    for (Path tablespace : tablespaces) {
      Path here = Tablespaces.chooseCopyDirectory(tablespace);
      note.append(here).append('\n');
      command.add("--tablespace-mapping=" + escapePath(tablespace) + "=" + escapePath(here));
    }
    DurableFiles.write(tablespaceStateFile, note.toString());
    if (from.equals(requireSource())) {
      command.addAll(slots.create(from, isSpread));
    }
    config
        .cluster()
        .postgres()
        .cloning()
        .maxRate()
        .ifPresent(rate -> command.add("--max-rate=" + rate / 1024 + "k"));
    command.add("--dbname=" + CopySource.formatTcpLimits());
    command.add("--host=" + from.host());
    command.add("--port=" + from.port());
    command.add("--username=" + config.replication().user());
    command.addAll(
        List.of(
            "--no-password",
            "--wal-method=stream",
            "--checkpoint=" + (isSpread ? "spread" : "fast"),
            "--label=" + CopySource.CLONE_LABEL,
            "--no-sync",
            "--progress"));
    return command;
  }

  private static String escapePath(Path directory) {
    return directory.toString().replace("=", "\\=");
  }

  /**
   * Saves the WAL that only the old data contain to the quarantine. Also deletes the old data of an
   * earlier clone. Both may take long.
   */
  EffectOutcome prepareSwap(Deadline deadline) throws IOException, SQLException {
    progress.accept(CopyProgress.ofPhase("putting the copy in place"));
    new UnarchivedWal(instance).prepareFor(draftDirectory());
    return prepareSwap(draftDirectory().inspectContents(), deadline);
  }

  private EffectOutcome prepareSwap(DataDirectory.Contents next, Deadline deadline)
      throws IOException {
    createMover().delete(instance.replacementPaths().oldDataDirectory());
    DataDirectory old = instance.directory();
    // Another database, such as that before a major upgrade, has no WAL in common with this one.
    if (!old.inspectContents().equals(next) || old.isBeingBootstrapped()) {
      return EffectOutcome.DONE;
    }
    Optional<Fork> divergence = findDivergence(old);
    return divergence.isEmpty()
        ? EffectOutcome.DONE
        : new WalQuarantine(instance.config(), token)
            .saveDivergedWal(old, divergence.get(), WalQuarantine.TransferMode.SHARE, deadline);
  }

  private Optional<Fork> findDivergence(DataDirectory old) throws IOException {
    Lineage ofCopy = draftDirectory().historyFiles().readNewestLineage();
    try {
      return old.historyFiles()
          .readNewestLineage()
          .findDivergenceFrom(ofCopy)
          .map(at -> new Fork(at.timeline().number(), at.lsn()));
    } catch (HistoryFiles.DamagedFileException e) {
      return Optional.of(new Fork(Timeline.FIRST.number(), Lsn.ZERO)); // all WAL may have diverged
    }
  }

  /** Moves the copy into place. */
  EffectOutcome swapCopyIntoPlace(Deadline deadline) throws IOException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the clone was cancelled before it replaced the old data");
    }
    if (checkReplaceable() instanceof EffectOutcome.Failed failed) {
      return failed;
    }
    ReplacementPaths paths = instance.replacementPaths();
    if (instance.directory().inspectContents() instanceof DataDirectory.Contents.Data) {
      createMover().moveOut(paths.oldDataDirectory(), DataMover.Purpose.DELETE);
    }
    AgentFile.deleteStale(Fates::atClone, AgentFile.Place.STATE, instance.config().stateDir());
    createMover().moveIn(paths.cloneDirectory());
    FinishedCopy.forget(instance);
    new HostFileBackup(instance.config()).delete();
    return EffectOutcome.DONE;
  }

  /** Deletes the replaced data and the remains of a rewind. */
  EffectOutcome deleteReplacedData() throws IOException {
    createMover().deleteReplaced();
    return EffectOutcome.DONE;
  }
}
