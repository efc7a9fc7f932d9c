package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** The directory of a restored backup. Nothing in it may lead to a live file. */
record ScratchCopy(Path root) {

  static final String PREFIX = AgentFile.BACKUP_TRIAL.fileName("");
  static final String KEPT_PREFIX = AgentFile.RESTORED_COPY.fileName("");

  private static final Set<PosixFilePermission> PRIVATE =
      PosixFilePermissions.fromString("rwx------");
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration INTERVAL = Duration.ofMillis(20);
  private static final List<String> NOT_FOR_A_COPY =
      List.of(
          "postgresql.auto.conf",
          "postmaster.pid",
          "standby.signal",
          "recovery.signal",
          "promote",
          "tablespace_map",
          "pg_replslot");

  /** Returns the directory in which this node makes its copies. */
  static Path findParent(AgentSettings settings) throws IOException {
    return settings.scratchDir().orElse(ReplacementPaths.of(settings.postgres()).spareDirectory());
  }

  DataDirectory dataDirectory() {
    return new DataDirectory(root.resolve("data"));
  }

  Path tablespacesDirectory() {
    return root.resolve("tablespaces");
  }

  private Path tablespaceLinksDirectory() {
    return dataDirectory().path().resolve("pg_tblspc");
  }

  /**
   * Returns variables that override pgBackRest's configuration file, which the live server shares.
   * With that file, pgBackRest may restore tablespaces and links to their live paths, and use the
   * live archiver's lock and queue.
   */
  Map<String, String> buildEnvironment() {
    return Map.of(
        "PGBACKREST_PG1_PATH",
        dataDirectory().path().toString(),
        "PGBACKREST_TABLESPACE_MAP_ALL",
        tablespacesDirectory().toString(),
        "PGBACKREST_LINK_ALL",
        "n",
        "PGBACKREST_ARCHIVE_ASYNC",
        "n",
        "PGBACKREST_SPOOL_PATH",
        root.resolve("spool").toString());
  }

  void create(LocalServerSettings live) throws VerificationFailure {
    Path parent = DurableFiles.parentOf(root);
    try {
      // Any other missing parent is not created: its disk may not be mounted.
      ReplacementPaths paths = ReplacementPaths.of(live);
      if (parent.equals(paths.workDirectory())) {
        paths.createWork();
      } else if (parent.toRealPath().startsWith(live.dataDir().toRealPath())) {
        throw new IOException("it is inside the data directory");
      }
      remove();
      for (Path directory : List.of(root, dataDirectory().path(), tablespacesDirectory())) {
        Files.createDirectory(directory, PosixFilePermissions.asFileAttribute(PRIVATE));
      }
    } catch (IOException e) {
      throw new VerificationFailure(
          "the copy cannot be made in %s (%s); set agent.scratch_dir to a directory in which the agent's user may write"
              .formatted(parent, FailureText.describe(e)));
    }
  }

  void requireBackupOf(long systemId) throws VerificationFailure, IOException {
    if (!(dataDirectory().inspectContents() instanceof DataDirectory.Contents.Data(long found))) {
      throw new VerificationFailure(
          "no backup was restored: backup.verify_command succeeded, but left no data directory; make sure that there is a backup, and that the command restores it into the directory that it is given");
    }
    if (found != systemId) {
      throw new VerificationFailure(
          "the backup is of another cluster: its system identifier is %s, not %s; correct backup.verify_command, or take a backup of this cluster"
              .formatted(Long.toUnsignedString(found), Long.toUnsignedString(systemId)));
    }
  }

  /**
   * Removes everything that would let a server on the copy write outside the copy, or act as a
   * node.
   */
  void isolate(LocalServerSettings live) throws VerificationFailure, IOException {
    Path data = dataDirectory().path();
    if (!isInside(dataDirectory().controlFile())
        || !isInside(tablespaceLinksDirectory())
        || (int) Files.getAttribute(dataDirectory().controlFile(), "unix:nlink") > 1) {
      throw new VerificationFailure(
          "the copy was not started, because it consists of links, and replay would change the original; let backup.verify_command copy the files");
    }
    if (Postmaster.of(data).filter(Postmaster::isAlive).isPresent()) {
      throw new VerificationFailure(
          "backup.verify_command has started a server on the copy; let it only restore the files");
    }
    requireOwnTablespaces();
    try (Stream<Path> files =
        Files.find(root, Integer.MAX_VALUE, (_, file) -> file.isSymbolicLink())) {
      for (Path link : files.toList()) {
        if (!isInside(link)) {
          Files.delete(link);
        }
      }
    }
    for (String name : NOT_FOR_A_COPY) {
      DurableFiles.deleteTree(data.resolve(name));
    }
    for (String name : List.of("pg_wal", "pg_replslot", "pg_stat_tmp")) {
      Files.createDirectories(data.resolve(name));
    }
    Files.createFile(data.resolve("recovery.signal"));
    // Replay of CREATE TABLESPACE would link the live directory here. Before it fails to do so, it
    // gives that directory the permissions of the data directory.
    Files.setPosixFilePermissions(
        tablespaceLinksDirectory(), PosixFilePermissions.fromString("r-x------"));
    Files.setPosixFilePermissions(data, Files.getPosixFilePermissions(live.dataDir()));
  }

  /** PostgreSQL would make the links in tablespace_map again, with their live paths. */
  private void requireOwnTablespaces() throws VerificationFailure, IOException {
    SortedSet<String> all = new TreeSet<>(DurableFiles.listNames(tablespaceLinksDirectory()));
    DurableFiles.read(dataDirectory().path().resolve("tablespace_map"))
        .orElse("")
        .lines()
        .forEach(line -> all.add(line.split(" ", 2)[0]));
    for (String oid : all) {
      if (!isInside(tablespaceLinksDirectory().resolve(oid))) {
        throw new VerificationFailure(
            "the copy was not started, because its tablespace %1$s is missing or outside the scratch directory; let backup.verify_command restore it below %%t, with a link at %%d/pg_tblspc/%1$s"
                .formatted(oid));
      }
    }
  }

  boolean isInside(Path path) throws IOException {
    return Files.exists(path) && path.toRealPath().startsWith(root.toRealPath());
  }

  /** Ends the copy's processes, and deletes its files. It follows no link. */
  void remove() throws IOException {
    if (Stream.of(PREFIX, KEPT_PREFIX).noneMatch(String.valueOf(root.getFileName())::startsWith)
        || !Files.isDirectory(root, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    stopServer();
    if (isInside(tablespaceLinksDirectory())) {
      Files.setPosixFilePermissions(tablespaceLinksDirectory(), PRIVATE);
    }
    DurableFiles.deleteTree(root);
  }

  /** A restored postmaster.pid may name the live server, so only the working directory counts. */
  void stopServer() throws IOException {
    Path real = root.toRealPath();
    Deadline deadline = Deadline.after(STOP_TIMEOUT);
    while (true) {
      List<ProcessHandle> left =
          RunningProcesses.listAll().stream()
              .filter(process -> process.name().equals("postgres"))
              .filter(process ->
                  RunningProcesses.readWorkingDirectory(process.pid())
                      .filter(place -> place.startsWith(real))
                      .isPresent())
              .flatMap(process -> ProcessHandle.of(process.pid()).stream())
              .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
              .toList();
      if (left.isEmpty()) {
        return;
      }
      if (deadline.hasPassed()) {
        throw new IOException(
            "process %d of the copy does not exit".formatted(left.getFirst().pid()));
      }
      left.forEach(ProcessHandle::destroyForcibly);
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }
}
