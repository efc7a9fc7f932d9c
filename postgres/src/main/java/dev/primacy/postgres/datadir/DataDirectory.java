package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.MountPoints;
import dev.primacy.postgres.wal.HistoryFiles;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes the files of one data directory, whether its server runs or not. */
public record DataDirectory(Path path) {

  public static final String TOKEN = AgentFile.TOKEN.path();

  private static final String STANDBY_SIGNAL = "standby.signal";
  private static final Pattern BACKUP_START =
      Pattern.compile("START WAL LOCATION: ([0-9A-F]{1,8}/[0-9A-F]{1,8}) ");

  /** The kind of content at the path of the data directory. */
  public sealed interface Contents {
    record Nothing() implements Contents {}

    record Foreign(String reason) implements Contents {}

    record Data(long systemId) implements Contents {}
  }

  public Contents inspectContents() throws IOException {
    if (Files.notExists(path)) {
      return new Contents.Nothing();
    }
    if (!Files.isDirectory(path)) {
      return new Contents.Foreign(path + " is not a directory");
    }
    if (Files.exists(path.resolve("PG_VERSION")) && Files.exists(controlFile())) {
      return new Contents.Data(readControlFile().systemId());
    }
    if (isDisabledByUpgrade()) {
      return new Contents.Foreign(path + " has the old data that a major upgrade has disabled");
    }
    // The host's own files stay when Primacy moves the data away.
    boolean movedAway =
        Files.exists(new ReplacementPaths(path).moveLogFile())
            && Files.notExists(path.resolve("PG_VERSION"));
    return movedAway || isEmpty(path)
        ? new Contents.Nothing()
        : new Contents.Foreign(path + " is neither empty nor a data directory of PostgreSQL");
  }

  /** Returns whether the control file was renamed as by pg_upgrade, so that no server can start. */
  public boolean isDisabledByUpgrade() {
    return Files.notExists(controlFile())
        && Files.exists(controlFile().resolveSibling("pg_control.old"));
  }

  /** An empty disk that is mounted or linked for WAL or logs does not count. */
  private boolean isEmpty(Path directory) throws IOException {
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(
            directory, entry -> !isIgnored(String.valueOf(entry.getFileName())))) {
      for (Path entry : entries) {
        boolean isDisk =
            Files.isDirectory(entry) && (entry.equals(walDirectory()) || MountPoints.isAt(entry));
        if (!isDisk || !isEmpty(entry)) {
          return false;
        }
      }
    }
    return true;
  }

  /** Whether an entry belongs to the file system, or is one of Primacy's work directories. */
  public static boolean isIgnored(String name) {
    // NFS and FUSE rename a file that is deleted while it is open, like that of the test writes.
    return name.equals("lost+found")
        || name.startsWith(".nfs")
        || name.startsWith(".fuse_hidden")
        || name.startsWith(ReplacementPaths.WORK);
  }

  /** Returns the directories that may each be on another disk. */
  public List<Path> listStorageDirectories() throws IOException {
    List<Path> places = new ArrayList<>(List.of(path, walDirectory()));
    places.addAll(new Tablespaces(this).readLinks().values());
    return places;
  }

  /** Returns the WAL end if this was a primary that was stopped cleanly. */
  public Optional<Position> findCleanWalEnd() throws IOException {
    return readControlFile().findCleanWalEnd(this);
  }

  /**
   * Returns the WAL segment without which no server can start here, if it is missing or damaged.
   */
  public Optional<String> findDamagedStartSegment() throws IOException {
    if (Files.exists(path.resolve("backup_label"))) {
      return Optional.empty(); // the control file of a copy does not name its start
    }
    ControlFile control = readControlFile();
    // Without archive_status, this is the empty mount point of a volume that is late.
    if (!control.isIntact() || !Files.isDirectory(walDirectory().resolve("archive_status"))) {
      return Optional.empty();
    }
    Optional<String> damaged =
        segments().findDamagedSegment(control.timeline(), control.checkpoint());
    // A standby can still get the WAL before its checkpoint from its upstream.
    return damaged.isEmpty() && control.hasRunAsPrimary()
        ? segments().findDamagedSegment(control.timeline(), control.redo())
        : damaged;
  }

  /** Returns whether a shutdown has written all data. Processes may still run. */
  public boolean isShutDown() throws IOException {
    return readControlFile().isShutDown();
  }

  /** Returns whether the running server is a standby. Needs no session. */
  public boolean runsAsStandby() throws IOException {
    return readControlFile().isInArchiveRecovery();
  }

  /** Returns whether the server has left recovery in its last start. A fresh copy has not. */
  public boolean hasRunAsPrimary() throws IOException {
    // Until its first start, a copy has the control file of the primary.
    return Files.notExists(path.resolve("backup_label")) && readControlFile().hasRunAsPrimary();
  }

  /** Returns where the recovery of a copy starts; empty once a server has read its label. */
  public Optional<Lsn> readBackupStart() throws IOException {
    return DurableFiles.read(path.resolve("backup_label"))
        .map(BACKUP_START::matcher)
        .filter(Matcher::lookingAt)
        .map(match -> Lsn.parse(match.group(1)));
  }

  /** Returns the timeline of the last checkpoint or restartpoint. */
  public int readCheckpointTimeline() throws IOException {
    return readControlFile().timeline();
  }

  /**
   * Names another timeline for the last checkpoint. No server can start until that is changed back.
   */
  public void setCheckpointTimeline(int timeline) throws IOException {
    ControlFile.setTimeline(controlFile(), timeline);
  }

  ControlFile readControlFile() throws IOException {
    return ControlFile.read(controlFile());
  }

  public Path controlFile() {
    return path.resolve("global/pg_control");
  }

  public OptionalLong readToken() throws IOException {
    Optional<String> text = DurableFiles.read(AgentFile.TOKEN.pathIn(path));
    try {
      return text.isEmpty()
          ? OptionalLong.empty()
          : OptionalLong.of(Long.parseLong(text.get().strip()));
    } catch (NumberFormatException e) {
      return OptionalLong.empty(); // the file was damaged: the same as no token
    }
  }

  public void writeToken(long token) throws IOException {
    DurableFiles.writeIfChanged(AgentFile.TOKEN.pathIn(path), token + "\n");
  }

  /**
   * Makes all its files durable, including {@code pg_wal} and tablespaces on other file systems. It
   * syncs whole file systems, which takes a tenth of the time that a sync of each file takes.
   */
  public void sync() throws IOException {
    for (Path root : listStorageDirectories()) {
      if (!Libc.syncFileSystem(root)) {
        throw new IOException("the file system of " + root + " cannot be synced");
      }
    }
  }

  /**
   * Ensures that the next start of this server is a start as a standby, even if it is started by
   * hand.
   */
  public void putStandbySignal() throws IOException {
    DurableFiles.writeIfChanged(path.resolve(STANDBY_SIGNAL), "");
    DurableFiles.delete(path.resolve("recovery.signal"));
  }

  public boolean startsAsStandby() {
    return Files.exists(path.resolve(STANDBY_SIGNAL));
  }

  /** Writes the file with which {@code pg_ctl promote} asks for a promotion. */
  public void requestPromotion() throws IOException {
    Path request = path.resolve("promote");
    if (Files.notExists(request)) {
      Files.createFile(request);
    }
  }

  public void removeStandbySignal() throws IOException {
    DurableFiles.delete(path.resolve(STANDBY_SIGNAL));
  }

  /** Returns whether the bootstrap of a new cluster began here and did not finish. */
  public boolean isBeingBootstrapped() {
    return Files.exists(AgentFile.BOOTSTRAPPING.pathIn(path));
  }

  public void beginBootstrap() throws IOException {
    DurableFiles.writeIfChanged(AgentFile.BOOTSTRAPPING.pathIn(path), "");
  }

  public void finishBootstrap() throws IOException {
    DurableFiles.delete(AgentFile.BOOTSTRAPPING.pathIn(path));
  }

  /**
   * Notes that a durability rule is about to be loaded. From now on, commits may be acknowledged.
   */
  public void writeRuleMarker() throws IOException {
    DurableFiles.writeIfChanged(AgentFile.HAD_RULE.pathIn(path), "");
  }

  public boolean hadDurabilityRule() {
    return Files.exists(AgentFile.HAD_RULE.pathIn(path));
  }

  public AutoConf readAutoConf() throws IOException {
    return AutoConf.parse(DurableFiles.read(autoConfFile()).orElse(""));
  }

  public Path autoConfFile() {
    return path.resolve("postgresql.auto.conf");
  }

  public Path walDirectory() {
    return path.resolve("pg_wal");
  }

  public HistoryFiles historyFiles() {
    return new HistoryFiles(walDirectory());
  }

  public Segments segments() {
    return new Segments(walDirectory());
  }

  public int readMajorVersion() throws IOException {
    Path file = path.resolve("PG_VERSION");
    return DurableFiles.parse(
            file,
            text -> Integer.parseInt(text.strip().split("\\.", 2)[0]), // as in 9.6
            "copy it from another node")
        .orElseThrow(() -> new NoSuchFileException(file.toString()));
  }
}
