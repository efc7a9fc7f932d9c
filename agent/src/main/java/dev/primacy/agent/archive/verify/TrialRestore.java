package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.api.v1.Verification;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.datadir.TestedVersions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** The steps of one verification. The caller removes the copy. */
final class TrialRestore {

  private static final Duration RUN_TIMEOUT = Duration.ofDays(2);
  private static final Duration SIZE_CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final long MIN_RESERVE_BYTES = 2L << 30;
  private static final int RESERVE_PART = 10;
  private static final int MAX_REPLAYS = 3;
  private static final String MORE_SPACE =
      "free some space, set agent.scratch_dir to a directory on another disk, or use --node";

  private final BackupVerifier.Host host;
  private final LocalServerSettings config;
  private final ScratchCopy copy;
  private final BiConsumer<String, String> progress;
  private final Deadline deadline;
  private final TargetCommits commits;
  private volatile long reserve;
  private volatile boolean wasDiskFull;
  private volatile long restoredBytes;

  TrialRestore(
      BackupVerifier.Host host, BooleanSupplier cancelled, BiConsumer<String, String> progress) {
    this.host = host;
    this.config = host.config().get();
    this.copy = new ScratchCopy(host.directory());
    this.progress = progress;
    this.deadline = Deadline.after(RUN_TIMEOUT, () -> cancelled.getAsBoolean() || isDiskFull());
    this.commits = new TargetCommits(host, progress, deadline);
  }

  /** Returns only after a success. Notes the figures in {@code run}. */
  void run(Verification.Builder run) throws VerificationFailure, IOException {
    var untested = TestedVersions.checkBinaries(config.binDir());
    if (untested.isPresent()) {
      throw new VerificationFailure("nothing was restored: " + untested.get().describe());
    }
    try {
      String command = verifyCommand();
      copy.create(config);
      long expected = requireSpace();
      var _ = commits.commitAndAwaitArchive(); // a stuck archiver shows now, and not after hours
      long began = System.nanoTime();
      restore(command, expected);
      run.setRestoreMillis(millisSince(began));
      copy.requireBackupOf(run.getSystemId());
      copy.isolate(config);
      run.setRestoredBytes(measureSize(copy.dataDirectory().path()));
      replay(run);
    } catch (VerificationFailure | IOException e) {
      if (wasDiskFull) {
        throw new VerificationFailure(
            "it was stopped before it filled the disk of %s, where less than %s were left; %s"
                .formatted(copy.root(), Amounts.formatBytes(reserve), MORE_SPACE));
      }
      throw e;
    }
  }

  private String verifyCommand() throws VerificationFailure, IOException {
    String command =
        config
            .cluster()
            .postgres()
            .backup()
            .verifyCommand()
            .orElseThrow(() ->
                new VerificationFailure(
                    "this node does not have backup.verify_command yet; see why: primacy status"));
    if (!(config.directory().inspectContents() instanceof DataDirectory.Contents.Data)) {
      throw new VerificationFailure(
          "this node has no data, so the size of the copy is unknown; name another node with --node");
    }
    if (!command.contains("%t") && !new Tablespaces(config.directory()).readLinks().isEmpty()) {
      throw new VerificationFailure(
          "backup.verify_command was not run, because it could overwrite the live tablespaces; let it restore them below %t, for pgBackRest with --tablespace-map-all=\"%t\"");
    }
    return command;
  }

  private long requireSpace() throws VerificationFailure, IOException {
    long needed = measureSize(config.dataDir());
    long spare =
        Math.min(
            Math.max(MIN_RESERVE_BYTES, needed / RESERVE_PART),
            copy.root().toFile().getTotalSpace() / RESERVE_PART);
    long free = host.freeBytes().applyAsLong(copy.root());
    if (free < needed + spare) {
      throw new VerificationFailure(
          "nothing was restored: the copy needs about %s, and %s must stay free, but %s has only %s; %s"
              .formatted(
                  Amounts.formatBytes(needed),
                  Amounts.formatBytes(spare),
                  copy.root().getParent(),
                  Amounts.formatBytes(free),
                  MORE_SPACE));
    }
    reserve = spare;
    return needed;
  }

  /** Every wait asks this many times a second, because the live server may use the same disk. */
  private boolean isDiskFull() {
    if (host.freeBytes().applyAsLong(copy.root()) < reserve) {
      wasDiskFull = true;
    }
    return wasDiskFull;
  }

  /** Unlike Java, du knows how much a compressing file system really uses. */
  private long measureSize(Path data) throws IOException {
    // It also fails if a file vanishes meanwhile, but then still prints the sum.
    String sum =
        new ProgramRunner(
                List.of("du", "-sLB1", "--exclude=pg_wal", "--exclude=pgsql_tmp", data.toString()))
            .inRootDirectory()
            .run(deadline)
            .lastLine();
    if (!sum.matches("\\d+\t.*")) {
      throw new IOException("the size of %s is unknown: %s".formatted(data, sum));
    }
    return Long.parseLong(sum.substring(0, sum.indexOf('\t')));
  }

  private void restore(String command, long expected) throws VerificationFailure {
    BackgroundTask sizes = BackgroundTask.create("backup-size");
    Deadline watched =
        Deadline.after(
            deadline.remaining(),
            () -> {
              sizes.start(SIZE_CHECK_INTERVAL, this::measureCopy);
              progress.accept(
                  "restoring the newest backup",
                  "%s of about %s"
                      .formatted(
                          Amounts.formatBytes(restoredBytes), Amounts.formatBytes(expected)));
              return deadline.isCancelled();
            });
    Map<Character, String> places =
        Map.of(
            'd',
            copy.dataDirectory().path().toString(),
            't',
            copy.tablespacesDirectory().toString());
    ShellCommand.Ended ended =
        new ShellCommand(ShellCommand.fillPlaceholders(command, places))
            .withData(copy.dataDirectory().path())
            .withEnvironment(copy.buildEnvironment())
            .run(watched);
    if (ended.failure().isPresent()) {
      throw new VerificationFailure(
          "no backup was restored: backup.verify_command %s; make sure that there is a backup, and that this host can read it"
              .formatted(ended.failure().get()),
          ended.output());
    }
  }

  private void measureCopy() {
    try {
      restoredBytes = measureSize(copy.root());
    } catch (IOException e) {
      // The run has ended meanwhile.
    }
  }

  private void replay(Verification.Builder run) throws VerificationFailure, IOException {
    for (int attempt = 1; ; attempt++) {
      TargetCommits.Commit commit = commits.commitAndAwaitArchive();
      run.setTransaction(commit.transaction()).setWalFile(commit.walFile());
      long began = System.nanoTime();
      ReplayLog log = new CopyServer(host.config().get(), copy).replay(commit, progress, deadline);
      run.setReplayMillis(run.getReplayMillis() + millisSince(began));
      // While a foreign timeline has no WAL files yet, PostgreSQL takes those of its parent.
      if (log.hasReachedTarget()
          && (!log.hasFoundNewerTimeline() || commits.hasPrimaryChanged(commit))) {
        return;
      }
      // A failover may have taken the commit back, or the archive may have been down for a moment.
      Optional<String> missing = log.findMissingFile();
      boolean mayWorkNow =
          attempt < MAX_REPLAYS
              && !deadline.hasPassed()
              && (commits.hasPrimaryChanged(commit)
                  || (missing.isPresent() && commits.isArchived(missing.get())));
      if (!mayWorkNow) {
        throw log.explainFailure(copy.dataDirectory(), config.directory().historyFiles());
      }
    }
  }

  static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }
}
