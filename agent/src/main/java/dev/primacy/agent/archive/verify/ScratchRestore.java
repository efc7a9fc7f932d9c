package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.shell.ShellCommand;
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
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * Lets {@code backup.verify_command} fill a scratch copy, and keeps that copy from filling the
 * disk.
 */
final class ScratchRestore {

  private static final Duration RUN_TIMEOUT = Duration.ofDays(2);
  private static final Duration SIZE_CHECK_INTERVAL = Duration.ofSeconds(10);
  private static final long MIN_RESERVE_BYTES = 2L << 30;
  private static final int RESERVE_PART = 10;
  private static final String MORE_SPACE =
      "free some space, set agent.scratch_dir to a directory on another disk, or ";
  private static final DateTimeFormatter PGBACKREST_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ssx", Locale.ROOT).withZone(ZoneOffset.UTC);

  private final BackupVerifier.Host host;
  private final LocalServerSettings config;
  private final ScratchCopy copy;
  private final BiConsumer<String, String> progress;
  private final String otherNodeAdvice;
  private final Deadline deadline;
  private String command = "";
  private long expectedBytes;
  private volatile long reserve;
  private volatile boolean wasDiskFull;
  private volatile long restoredBytes;

  /**
   * @param otherNodeAdvice says how to make the copy on another node
   */
  ScratchRestore(
      BackupVerifier.Host host,
      BooleanSupplier cancelled,
      BiConsumer<String, String> progress,
      String otherNodeAdvice) {
    this.host = host;
    this.config = host.config().get();
    this.copy = new ScratchCopy(host.directory());
    this.progress = progress;
    this.otherNodeAdvice = otherNodeAdvice;
    this.deadline = Deadline.after(RUN_TIMEOUT, () -> cancelled.getAsBoolean() || isDiskFull());
  }

  /** Returns the deadline for all work on the copy. It also passes when the disk is nearly full. */
  Deadline deadline() {
    return deadline;
  }

  /** Creates the empty copy, and fails if this node could not fill it. */
  void prepare() throws VerificationFailure, IOException {
    var untested = TestedVersions.checkBinaries(config.binDir());
    if (untested.isPresent()) {
      throw new VerificationFailure("nothing was restored: " + untested.get().describe());
    }
    command = verifyCommand();
    copy.create(config);
    expectedBytes = requireSpace();
  }

  /** Names the true cause of a failure that followed from a nearly full disk. */
  void requireDiskWasNotFull() throws VerificationFailure {
    if (wasDiskFull) {
      throw new VerificationFailure(
          "it was stopped before it filled the disk of %s, where less than %s were left; %s"
              .formatted(copy.root(), Amounts.formatBytes(reserve), MORE_SPACE + otherNodeAdvice));
    }
  }

  private String verifyCommand() throws VerificationFailure, IOException {
    String configured =
        config
            .cluster()
            .postgres()
            .backup()
            .verifyCommand()
            .orElseThrow(() ->
                new VerificationFailure(
                    "this node does not have backup.verify_command; set it as in docs/guides/backups.md, or see why it has not arrived: primacy status"));
    if (!(config.directory().inspectContents() instanceof DataDirectory.Contents.Data)) {
      throw new VerificationFailure(
          "this node has no data, so the size of the copy is unknown; " + otherNodeAdvice);
    }
    if (!configured.contains("%t") && !new Tablespaces(config.directory()).readLinks().isEmpty()) {
      throw new VerificationFailure(
          "backup.verify_command was not run, because it could overwrite the live tablespaces; let it restore them below %t, for pgBackRest with --tablespace-map-all=\"%t\"");
    }
    return configured;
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
                  MORE_SPACE + otherNodeAdvice));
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
  long measureSize(Path data) throws IOException {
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

  /** Restores the newest backup, or the newest one that ended before this time. */
  void run(Optional<Instant> time) throws VerificationFailure {
    String before = time.isPresent() ? " from before that time" : "";
    Map<String, String> variables = new TreeMap<>(copy.buildEnvironment());
    time.map(ScratchRestore::buildTargetVariables).ifPresent(variables::putAll);
    BackgroundTask sizes = BackgroundTask.create("backup-size");
    Deadline watched =
        Deadline.after(
            deadline.remaining(),
            () -> {
              sizes.start(SIZE_CHECK_INTERVAL, this::measureCopy);
              progress.accept(
                  "restoring the newest backup" + before,
                  "%s of about %s"
                      .formatted(
                          Amounts.formatBytes(restoredBytes), Amounts.formatBytes(expectedBytes)));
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
            .withEnvironment(variables)
            .run(watched);
    if (ended.failure().isPresent()) {
      throw new VerificationFailure(
          "no backup was restored: backup.verify_command %s; make sure that there is a backup%s, and that this host can read it; if one of its files is missing or damaged, take a full backup"
              .formatted(ended.failure().get(), before),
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

  /** pgBackRest picks the backup by its own variables. Other commands have to read the last one. */
  private static Map<String, String> buildTargetVariables(Instant time) {
    return Map.of(
        "PGBACKREST_TYPE", "time",
        "PGBACKREST_TARGET", PGBACKREST_TIME.format(time),
        "PRIMACY_TARGET_TIME", time.toString());
  }
}
