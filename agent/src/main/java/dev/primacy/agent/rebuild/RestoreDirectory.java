package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.SeparateWalDisk;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/** The directory into which {@code clone.command} restores a backup. Nothing in it is trusted. */
record RestoreDirectory(LocalServerSettings config, DataDirectory draft) {

  /**
   * Refuses a restore that could overwrite other data. A backup puts its tablespaces where they
   * were.
   *
   * @param reuses whether this node's old data may be overwritten
   */
  EffectOutcome checkTablespaces(Collection<Path> ofPrimary, boolean reuses) throws IOException {
    Optional<String> unmounted = DataMountCheck.findUnmounted(ofPrimary);
    if (unmounted.isPresent()) {
      return EffectOutcome.failed(unmounted.get());
    }
    List<Path> own = new ArrayList<>(new Tablespaces(config.directory()).readLinks().values());
    if (!reuses && !own.isEmpty()) {
      return EffectOutcome.failed(
          "it could overwrite the tablespaces of the old data, which must stay until the copy is complete");
    }
    own.addAll(new Tablespaces(draft).readLinks().values());
    for (Path place : ofPrimary) {
      if (!own.contains(place)
          && Files.isDirectory(place)
          && DurableFiles.listNames(place).stream().anyMatch(name -> name.startsWith("PG_"))) {
        return EffectOutcome.failed("it could overwrite another server's tablespace in " + place);
      }
    }
    return EffectOutcome.DONE;
  }

  /** Whether it holds files that a restore with {@code --delta} can use. */
  boolean isReusable(SortedMap<Long, Path> tablespaces) throws IOException {
    return Stream.of("PG_VERSION", "backup.manifest")
            .map(draft.path()::resolve)
            .anyMatch(Files::exists)
        && new Tablespaces(draft).readLinks().equals(tablespaces);
  }

  /** Creates the directory, or removes from it what must not pass for a part of the backup. */
  void prepare() throws IOException {
    ReplacementPaths.of(config).createWork();
    Files.createDirectories(draft.path());
    makePrivate();
    DurableFiles.delete(draft.controlFile());
    DurableFiles.delete(draft.path().resolve("postmaster.pid"));
    SeparateWalDisk.delete(draft, config.directory());
    DurableFiles.deleteTree(draft.walDirectory());
  }

  private void makePrivate() throws IOException {
    Files.setPosixFilePermissions(draft.path(), PosixFilePermissions.fromString("rwx------"));
  }

  /**
   * Removes a restored link to the WAL of other data, which would be deleted with this directory.
   */
  void unlinkWal() throws IOException {
    if (Files.isSymbolicLink(draft.walDirectory())) {
      Files.delete(draft.walDirectory());
    }
  }

  /** Checks what the command has left, and removes the traces of the node that was backed up. */
  EffectOutcome validateAndCleanUp(Optional<CopySource.Identity> primary) throws IOException {
    if (!(draft.inspectContents() instanceof DataDirectory.Contents.Data(long systemId))) {
      return EffectOutcome.failed("it succeeded, but left no data directory in %d");
    }
    Path home = draft.path().toRealPath();
    Optional<Postmaster> started =
        Postmaster.of(home)
            .filter(server ->
                RunningProcesses.readWorkingDirectory(server.pid())
                    .filter(home::equals)
                    .isPresent());
    if (started.isPresent()) {
      started.get().signal(Libc.SIGQUIT);
      return EffectOutcome.failed("it must not start PostgreSQL");
    }
    if (draft.readMajorVersion() != InstalledVersion.readMajor(config)) {
      return EffectOutcome.failed(
          "it restored a backup of PostgreSQL %d; take a new backup"
              .formatted(draft.readMajorVersion()));
    }
    if (primary.filter(one -> one.systemId() != systemId).isPresent()) {
      return EffectOutcome.failed("it restored a backup of another database");
    }
    if (Files.notExists(home.resolve("backup_label")) && !draft.isShutDown()) {
      return EffectOutcome.failed("it restored files of a running server without a backup_label");
    }
    Optional<Path> missing = new Tablespaces(draft).findMissingDirectory();
    if (missing.isPresent()) {
      return EffectOutcome.failed("it did not restore the tablespace in " + missing.get());
    }
    makePrivate();
    DurableFiles.delete(home.resolve("postmaster.pid"));
    DurableFiles.delete(home.resolve("promote"));
    new StandbyMarkerFile(draft).delete();
    SeparateWalDisk.relocateRestoredWal(config, draft);
    return EffectOutcome.doneIf(
        draft.historyFiles().findNewestNumber()
            <= primary.map(CopySource.Identity::timeline).orElse(Integer.MAX_VALUE),
        "it restored a backup of a timeline that the primary does not have");
  }
}
