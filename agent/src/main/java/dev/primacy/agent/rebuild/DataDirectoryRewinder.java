package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.UnarchivedWal;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.EditedFiles;
import dev.primacy.postgres.config.HostFileBackup;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AgentFile.Fates;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.postgres.disk.DataFiles;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.DataMover;
import dev.primacy.postgres.disk.LostAndFound;
import dev.primacy.postgres.disk.UnloggedHints;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.SessionOptions;
import dev.primacy.postgres.wal.CompleteWalRecords;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewinds a data directory to the point where its history diverged from another node's, with {@code
 * pg_rewind}. It copies only what differs, instead of all files.
 *
 * <p>Nothing is changed before a dry run has found where the histories diverge. Then the directory
 * is moved aside until it is complete again. If the rewind is interrupted, the directory is never
 * started, and the {@link RewindJournal} lets the next attempt begin again.
 */
final class DataDirectoryRewinder {

  private static final Pattern DIVERGENCE =
      Pattern.compile(".*servers diverged at WAL location ([0-9A-F/]+) on timeline (\\d+).*");

  // pg_rewind prints this line when its analysis is complete. A dry run would then still fetch all
  // data and discard them, so it is ended here.
  private static final String NEED = "pg_rewind: need to copy ";

  private static final Pattern COMMON =
      Pattern.compile(".*rewinding from last common checkpoint at ([0-9A-F/]+) on .*");

  private static final Pattern MISSING =
      Pattern.compile("could not open file \".*/([0-9A-F]{24})\": No such file");

  private static final Duration LOGIN_INTERVAL = Duration.ofMillis(200);
  private static final String NO_HINTS =
      "the server ran with neither data checksums nor wal_log_hints = on, so pg_rewind cannot find all changed pages, and the node is cloned";

  private final LocalInstance instance;
  private final LocalServerSettings config;
  private final CloneSlots slots;
  private final Address source;
  private final long token;
  private final Consumer<Copying> progress;

  // The half rewound data of an earlier attempt.
  private Optional<DataDirectory> interrupted = Optional.empty();
  private boolean impossible;
  private String conninfo = "";

  // The dry run finds where the histories part, and where their last common checkpoint begins.
  private Lsn fork = Lsn.ZERO;
  private Lsn redo = Lsn.ZERO;
  private String segment = ""; // that the source wrote before the rewind

  // Whether pg_rewind has begun to change files, and whether it has reported an error.
  private volatile boolean changing;
  private volatile boolean ended;

  DataDirectoryRewinder(
      LocalInstance instance,
      CloneSlots slots,
      Address source,
      long token,
      Consumer<Copying> progress) {
    this.instance = instance;
    this.config = instance.config();
    this.slots = slots;
    this.source = source;
    this.token = token;
    this.progress = progress;
  }

  private DataDirectory draftDirectory() throws IOException {
    return interrupted.orElse(
        new DataDirectory(instance.replacementPaths().rewindDirectory(token)));
  }

  private DataDirectory targetDirectory() {
    return interrupted.orElse(config.directory());
  }

  boolean isRepeated() {
    return interrupted.isPresent();
  }

  /** Whether this attempt has shown that no further one can succeed. */
  boolean isImpossible() {
    return impossible;
  }

  /**
   * Waits until {@code pg_rewind} can log in. Sessions whose commits wait for this node never end,
   * and a pool may never give a connection back. A clone needs none.
   */
  EffectOutcome awaitFreeConnection(Deadline deadline) throws SQLException, IOException {
    CopySource from = new CopySource(config, source);
    Deadline ifCommitsWait = Deadline.after(config.times().busyTimeout().dividedBy(3));
    Deadline ifCommitsFlow = Deadline.after(config.times().stallTimeout());
    while (!from.hasFreeConnection()) {
      beginPhase("waiting for a free connection on " + source);
      if (!deadline.sleep(LOGIN_INTERVAL)) {
        return EffectOutcome.failed("the rewind was cancelled before it began");
      }
      if (ifCommitsFlow.hasPassed() || (ifCommitsWait.hasPassed() && from.lacksSyncStandbys())) {
        return failPermanently(
            "clients use all connections of %s, and pg_rewind needs one, so the node is cloned; from PostgreSQL 16 on, reserved_connections = 15 prevents that"
                .formatted(source));
      }
    }
    return EffectOutcome.DONE;
  }

  private void beginPhase(String phase) {
    progress.accept(CopyProgress.ofPhase(phase));
  }

  private EffectOutcome failPermanently(String reason) {
    impossible = true;
    return EffectOutcome.failed(reason);
  }

  /** Checks whether this data directory can be rewound at all, before any time is spent on it. */
  EffectOutcome checkRewindable(Deadline deadline) throws IOException, SQLException {
    var untested = TestedVersions.checkBinaries(config.binDir());
    if (untested.isPresent()) {
      return EffectOutcome.failed(untested.get().describe());
    }
    if (config.directory().inspectContents() instanceof DataDirectory.Contents.Nothing) {
      interrupted = instance.replacementPaths().journal().findInterruptedRewind();
    }
    if (isRepeated()) {
      return EffectOutcome.DONE;
    }
    if (!(config.directory().inspectContents() instanceof DataDirectory.Contents.Data)
        || config.directory().isBeingBootstrapped()) {
      return failPermanently("the data directory contains no data");
    }
    Optional<String> obstacle = DataMountCheck.findObstacle(config);
    if (obstacle.isPresent()) {
      return EffectOutcome.failed(obstacle.get());
    }
    long systemId = new CopySource(config, source).identifySystem().systemId();
    if (!targetDirectory().inspectContents().equals(new DataDirectory.Contents.Data(systemId))) {
      return failPermanently(
          "the data are of another database or major version than "
              + source
              + ", so the node is cloned");
    }
    if (!new CopySource(config, source).mayReadFiles()) {
      return failPermanently(
          "%s does not let the role %s read its files, so the node is cloned; for the rights of a rewind, see docs/reference/standby-cluster.md"
              .formatted(source, config.replication().user()));
    }
    LostAndFound.makeReadable(targetDirectory());
    return ControlData.of(config, targetDirectory(), deadline).isRewindable()
            && !new UnloggedHints(config).areStillUnlogged()
        ? EffectOutcome.DONE
        : failPermanently(NO_HINTS);
  }

  /**
   * Checks with a dry run whether a rewind is possible, and saves the WAL that would be lost. The
   * server must be stopped.
   */
  EffectOutcome prepare(Deadline deadline) throws SQLException, IOException {
    beginPhase("checking the primary");
    FinishedCopy.forget(instance);
    // The disk space is checked only now, because the server's last restartpoint may have deleted
    // WAL. A repeated attempt skips the check: it first deletes what the last attempt has copied.
    Optional<String> full = DiskSpace.describeFull(DiskSpace.measure(config));
    if (full.isPresent() && !isRepeated()) {
      return EffectOutcome.failed(full.get());
    }
    HostOwnedFiles files = new HostOwnedFiles(config);
    if (!isRepeated()) {
      files.refresh();
    }
    files.refreshPassFile();
    List<String> lines = new ArrayList<>();
    CopySource from = new CopySource(config, source);
    conninfo = from.conninfo();
    Tablespaces own = new Tablespaces(targetDirectory());
    if (!from.readTablespaces().keySet().equals(own.readLinks().keySet())) {
      // pg_rewind would link a new tablespace to the directory that it has on the source.
      return failPermanently("the tablespaces of " + source + " are not the same as here");
    }
    for (Path place : own.readLinks().values()) {
      if (own.isUsedByAnotherServer(place)) {
        return failPermanently("another server on this host also uses the tablespace in " + place);
      }
    }
    Optional<Path> foreign = from.findLargeForeignFile();
    if (foreign.isPresent()) {
      return failPermanently(
          "%s has more than 1 GB beside its tablespaces, such as %s, which pg_rewind would copy too"
              .formatted(source, foreign.get()));
    }
    return from.runCheckpoint(deadline)
        .then(() -> {
          slots.extendToCompletedCheckpoint(source);
          return EffectOutcome.DONE;
        })
        .then(() -> isRepeated() ? undoInterruptedAttempt(deadline) : moveUnarchivedWalBack())
        .then(() -> dryRunWithArchive(lines, deadline))
        .then(() -> saveDivergedWal(lines, deadline))
        .then(() -> {
          new UnarchivedWal(instance).saveForRebuild(source, () -> redo);
          // The source's current segment is read as late as possible, because the WAL from that
          // segment on is fetched again.
          segment = from.readCurrentSegmentName();
          return EffectOutcome.DONE;
        });
  }

  private EffectOutcome moveUnarchivedWalBack() throws IOException {
    new UnarchivedWal(instance).moveBack();
    return EffectOutcome.DONE;
  }

  private EffectOutcome undoInterruptedAttempt(Deadline deadline) throws IOException {
    beginPhase("undoing the interrupted rewind");
    return instance.replacementPaths().journal().restore(draftDirectory(), deadline);
  }

  private boolean hasArchive() {
    return WalArchive.of(instance).isConfigured();
  }

  /**
   * Repeats the dry run while it misses WAL of this node that the archive has. It reads backwards
   * to the last common checkpoint, so each round fetches twice as many earlier segments.
   */
  private EffectOutcome dryRunWithArchive(List<String> lines, Deadline deadline)
      throws IOException, SQLException {
    for (long count = 1; ; count = Math.min(2 * count, 256)) {
      beginPhase("finding the last common checkpoint");
      lines.clear();
      EffectOutcome tried = dryRun(lines::add, deadline);
      Matcher missing = MISSING.matcher(String.join("\n", lines));
      if (tried instanceof EffectOutcome.Done
          || !hasArchive()
          || !missing.find()
          || !fetchOwnWal(missing.group(1), count, deadline)) {
        return tried;
      }
    }
  }

  /**
   * Fetches up to {@code count} segments from the archive, from {@code last} backwards. Returns
   * whether it has fetched any.
   */
  private boolean fetchOwnWal(String last, long count, Deadline deadline)
      throws IOException, SQLException {
    ControlData control = ControlData.of(config, targetDirectory(), deadline);
    long bytes = control.segmentBytes();
    SegmentNames names = new SegmentNames(targetDirectory(), bytes);
    ArchivedSegments archive = new ArchivedSegments(instance, Optional.of(source), names);
    archive.expectUpTo(control.timeline(), control.checkpoint().lsn());
    Path wal = targetDirectory().walDirectory();
    Path fetched = wal.resolve(AgentFile.REWIND_WAL.fileName());
    CopySpace.require(wal, bytes);
    for (long i = 0; i < count; i++) {
      String name =
          i == 0
              ? last
              : names.computeName(
                  new Lsn(Math.max(0, names.computeStart(last).value() - i * bytes)),
                  control.timeline());
      if (Files.exists(wal.resolve(name))
          || CopySpace.lacksSpace(wal, bytes)
          || !(i == 0
              ? archive.awaitSegment(name, fetched, progress, deadline)
              : archive.fetch(name, fetched, deadline) instanceof EffectOutcome.Done)) {
        return i > 0;
      }
      DurableFiles.write(wal.resolve("archive_status").resolve(name + ".done"), "");
      DurableFiles.copy(fetched, wal.resolve(name));
      Files.delete(fetched);
    }
    return true;
  }

  /** Runs on a copy of the control file and a link to the WAL, so the data stay as they are. */
  private EffectOutcome dryRun(Consumer<String> onLine, Deadline deadline) throws IOException {
    DataDirectory trial = new DataDirectory(AgentFile.REWIND_TRIAL.pathIn(config));
    DurableFiles.deleteTree(trial.path());
    try {
      Files.createDirectories(DurableFiles.parentOf(trial.controlFile()));
      Files.copy(targetDirectory().controlFile(), trial.controlFile());
      Files.copy(
          targetDirectory().path().resolve("PG_VERSION"), trial.path().resolve("PG_VERSION"));
      Files.createSymbolicLink(
          trial.walDirectory(), targetDirectory().walDirectory().toAbsolutePath());
      updateControlFileTimeline(trial, deadline);
      ControlData control = ControlData.of(config, targetDirectory(), deadline);
      return EffectOutcome.of(
          buildRewindRunner(trial, List.of("--dry-run", "--progress"), onLine)
              .runUntil(
                  line ->
                      line.startsWith(NEED)
                          || parseDivergence(line)
                              .flatMap(at -> findCommonCheckpoint(control, at))
                              .isPresent(),
                  deadline));
    } finally {
      DurableFiles.deleteTree(trial.path());
    }
  }

  /**
   * Returns the last common checkpoint if the control file shows it, as after most crashes. The
   * server has just replayed all WAL from there, so the dry run need not read it.
   */
  private Optional<Lsn> findCommonCheckpoint(ControlData control, Fork divergence) {
    try {
      Lsn last = control.checkpoint().lsn();
      return !isRepeated()
              && last.isBefore(divergence.lsn())
              && control.consistentFrom().isAfter(divergence.lsn())
          ? Optional.of(last)
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // then the dry run finds it
    }
  }

  /**
   * Up to version 15, {@code pg_rewind} takes the timeline of the last checkpoint for that of the
   * data. It then reads the wrong WAL if no checkpoint has ended since a promotion. This gives it
   * the timeline that later versions use. The rewind replaces the control file at its end.
   */
  private void updateControlFileTimeline(DataDirectory data, Deadline deadline) throws IOException {
    if (data.readMajorVersion() < CopySource.FIRST_THAT_FINDS_ITS_TIMELINE) {
      data.setCheckpointTimeline(ControlData.of(config, data, deadline).timeline());
    }
  }

  private EffectOutcome saveDivergedWal(List<String> output, Deadline deadline)
      throws IOException, SQLException {
    Optional<Fork> divergence =
        output.stream().flatMap(l -> parseDivergence(l).stream()).findFirst();
    ControlData control = ControlData.of(config, targetDirectory(), deadline);
    Optional<Lsn> common =
        output.stream()
            .map(COMMON::matcher)
            .filter(Matcher::matches)
            .map(match -> Lsn.parse(match.group(1)))
            .findFirst()
            .or(() -> divergence.flatMap(at -> findCommonCheckpoint(control, at)));
    if (divergence.isEmpty() || common.isEmpty()) {
      return failPermanently("pg_rewind found nothing to rewind: " + output);
    }
    OptionalInt twin =
        new CopySource(config, source)
            .findTwinTimeline(targetDirectory().historyFiles(), divergence.get().timeline());
    if (twin.isPresent()) {
      return failPermanently(
          "%s has another timeline %d than this node (the same number, but a different history), and pg_rewind cannot tell them apart"
              .formatted(source, twin.getAsInt()));
    }
    fork = divergence.get().lsn();
    if (new UnloggedHints(config).mayFollow(fork)) {
      return failPermanently(NO_HINTS);
    }
    if (!hasArchive() && !new CopySource(config, source).hasWalFrom(fork)) {
      return lacksWal();
    }
    redo =
        new CompleteWalRecords(targetDirectory().walDirectory(), control.segmentBytes())
            .readRedoLsn(control.timeline(), common.get());
    if (isRepeated()) {
      return instance.replacementPaths().journal().beginsAt(common.get())
          ? EffectOutcome.DONE
          : failPermanently(
              "the interrupted rewind began at another checkpoint than a new rewind would");
    }
    instance.replacementPaths().journal().delete();
    beginPhase("saving its own WAL");
    return new WalQuarantine(config, token)
        .saveDivergedWal(
            targetDirectory(), divergence.get(), WalQuarantine.TransferMode.COPY, deadline)
        .then(() -> writeJournal(common.get(), control.segmentBytes(), deadline));
  }

  private EffectOutcome lacksWal() {
    return failPermanently(
        "WAL that a rewind needs was removed, so the node is cloned; a larger wal_keep_size prevents that");
  }

  /** No rewind begins without a journal: if it filled the disk, only a clone could follow. */
  private EffectOutcome writeJournal(Lsn checkpoint, long segmentBytes, Deadline deadline)
      throws IOException {
    List<Path> files =
        new ArrayList<>(
            targetDirectory().segments().listFilesFrom(new Fork(1, redo), segmentBytes));
    // The rewind needs room for the source's WAL as well.
    boolean isOneDisk =
        Files.getFileStore(targetDirectory().path())
            .equals(Files.getFileStore(targetDirectory().walDirectory()));
    CopySpace.require(targetDirectory().path(), (isOneDisk ? 2 : 1) * segmentBytes * files.size());
    files.addAll(targetDirectory().historyFiles().listFiles());
    return instance
        .replacementPaths()
        .journal()
        .write(targetDirectory(), files, draftDirectory(), checkpoint, deadline);
  }

  static Optional<Fork> parseDivergence(String line) {
    Matcher match = DIVERGENCE.matcher(line);
    return match.matches()
        ? Optional.of(new Fork(Integer.parseInt(match.group(2)), Lsn.parse(match.group(1))))
        : Optional.empty();
  }

  /** Moves the data directory aside. The data are unusable from here until {@link #putBack}. */
  EffectOutcome moveAside(Deadline deadline) throws IOException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the rewind was cancelled before it began");
    }
    if (isRepeated()) {
      new HostFileBackup(config).removeFrom(draftDirectory().path());
      return EffectOutcome.DONE;
    }
    if (!instance.hasEnded()) {
      return EffectOutcome.failed(
          "another program has started the server" + instance.describeSurvivingProcesses());
    }
    new HostFileBackup(config).save();
    DataMover.of(config).moveOut(draftDirectory().path(), DataMover.Purpose.REWIND);
    new HostFileBackup(config).removeFrom(draftDirectory().path());
    return EffectOutcome.DONE;
  }

  /** Rewinds the directory that was moved aside, and saves it as a {@link FinishedCopy}. */
  EffectOutcome rewind(Deadline deadline) throws SQLException, IOException {
    beginPhase("finding the changed pages");
    int timeline = draftDirectory().readCheckpointTimeline();
    updateControlFileTimeline(draftDirectory(), deadline);
    EffectOutcome rewound =
        EffectOutcome.of(
            buildRewindRunner(
                    draftDirectory(), List.of("--progress", "--no-sync"), this::onOutputLine)
                .run(deadline));
    if (rewound instanceof EffectOutcome.Failed && ended && !changing && !isRepeated()) {
      draftDirectory().setCheckpointTimeline(timeline);
      EditedFiles _ = new HostFileBackup(config).restoreInto(draftDirectory().path());
      DataFiles.keepGroupAccess(config.dataDir(), draftDirectory());
      return putBack(draftDirectory()).then(() -> rewound);
    }
    return rewound
        .then(() ->
            EffectOutcome.doneIf(
                Files.exists(draftDirectory().path().resolve("backup_label")),
                "pg_rewind changed nothing"))
        .then(() -> saveFinishedCopy(ControlData.of(config, draftDirectory(), deadline)));
  }

  private void onOutputLine(String line) {
    if (line.startsWith(NEED)) {
      changing = true;
    } else if (line.startsWith("pg_rewind: error:") || line.startsWith("pg_rewind: fatal:")) {
      ended = true;
    }
    CopyProgress.parse(line).ifPresent(progress);
  }

  /** With a gap in its WAL, the server would wait forever before it accepts a session. */
  private EffectOutcome saveFinishedCopy(ControlData control) throws IOException {
    beginPhase("writing the data to disk");
    instance.replacementPaths().journal().restoreWalBefore(fork, draftDirectory());
    SegmentNames names = new SegmentNames(draftDirectory(), control.segmentBytes());
    Lsn end = names.computeStart(segment); // the WAL from here on is fetched later
    Lsn found = draftDirectory().segments().findOldestBefore(end, control.segmentBytes());
    Lsn oldest = found.equals(Lsn.ZERO) ? end : found;
    Lsn start = draftDirectory().readBackupStart().orElse(redo);
    boolean hasLastingGap =
        oldest.isAfter(redo) || lacksWalAfterFork(names, end, control.timeline());
    boolean hasGap = hasLastingGap || oldest.isAfter(start);
    if (hasGap && !hasArchive()) {
      // The checkpoint that has removed the earlier WAL lets the next attempt start later.
      return hasLastingGap
          ? lacksWal()
          : EffectOutcome.failed(
              "%s has removed the WAL at %s, where recovery would start; the agent repeats the rewind"
                  .formatted(source, start));
    }
    deleteSegmentsAbove(control.timeline());
    AgentFile.deleteStale(Fates::atRewind, AgentFile.Place.STATE, config.stateDir());

    draftDirectory().sync();
    new FinishedCopy(token, draftDirectory(), hasGap ? Optional.empty() : Optional.of(segment))
        .save(instance);
    return EffectOutcome.DONE;
  }

  /**
   * {@code pg_rewind} may keep the diverged segment of the fork. A server would replay that one if
   * the source's were missing.
   */
  private boolean lacksWalAfterFork(SegmentNames names, Lsn end, int timeline) throws IOException {
    long bytes = names.segmentBytes();

    for (long at = fork.value() / bytes * bytes; at < end.value(); at += bytes) {
      if (Files.notExists(
          draftDirectory().walDirectory().resolve(names.computeName(new Lsn(at), timeline)))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Deletes what {@code pg_rewind} has kept of higher timelines, such as a drill's. PostgreSQL
   * offers each old segment to the archive before it removes it. The quarantine has a copy.
   */
  private void deleteSegmentsAbove(int timeline) throws IOException {
    Path wal = draftDirectory().walDirectory();
    for (String name :
        DurableFiles.listNames(
            wal,
            file -> WalFileNames.isSegment(file) && WalFileNames.parseTimeline(file) > timeline)) {
      DurableFiles.delete(wal.resolve(name));
    }
  }

  EffectOutcome putBack(DataDirectory data) throws IOException {
    DataMover.of(config).moveIn(data.path());
    FinishedCopy.forget(instance);
    new HostFileBackup(config).delete();
    DataMover.of(config).deleteRewinds();
    return EffectOutcome.DONE;
  }

  private ProgramRunner buildRewindRunner(
      DataDirectory target, List<String> options, Consumer<String> onLine) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(config.binaryPath("pg_rewind").toString());
    command.add("--target-pgdata=" + target.path());
    command.add("--source-server=" + conninfo);
    // Otherwise pg_rewind would start a server itself, perhaps with the wrong configuration file.
    command.add("--no-ensure-shutdown");
    command.addAll(options);
    return new ProgramRunner(command)
        .endingWithThisProcess()
        .withEnvironment(SessionOptions.buildEnvironment(config, source))
        .withEnglishOutput()
        .onLine(onLine);
  }
}
