package dev.primacy.postgres.disk;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.MountPoints;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.disk.MoveLog.Action;
import dev.primacy.postgres.disk.MoveLog.Step;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Moves a node's data to a work directory, and other data into their place. The data directory,
 * {@code pg_wal} and the tablespaces' directories stay, because each may be a mount point. So does
 * everything in them that belongs to the host.
 *
 * <p>{@code PG_VERSION} leaves first and arrives last. PostgreSQL does not start without it.
 */
public record DataMover(ReplacementPaths paths) {

  private static final String VERSION = "PG_VERSION";

  // An observation must not complete a move that is under way.
  private static final Object MOVING = new Object();

  /** Why data leave their place. That decides what happens to their tablespaces. */
  public enum Purpose {
    /** The tablespaces move, because {@code pg_rewind} deletes everything beside them. */
    REWIND,
    /** The tablespaces move, unless other data on this host use them too. */
    DELETE,
    /** The tablespaces stay where a restore expects them. */
    RESTORE
  }

  public static DataMover of(LocalServerSettings config) throws IOException {
    return new DataMover(ReplacementPaths.of(config));
  }

  private DataDirectory liveDirectory() {
    return new DataDirectory(paths.dataDir());
  }

  MoveLog openMoveLog() {
    return new MoveLog(paths.moveLogFile());
  }

  /** Says why no other data can be put into the data directory; empty if they can. */
  public Optional<String> findObstacle() throws IOException {
    Path data = paths.dataDir();
    if (Files.notExists(data)) {
      return Optional.empty();
    }
    for (Path place : List.of(data, liveDirectory().walDirectory())) {
      if (Files.isSymbolicLink(place) && Files.notExists(place)) {
        return Optional.of(
            "%s links to %s, which is missing; mount its disk, or create that directory"
                .formatted(place, Files.readSymbolicLink(place)));
      }
      if (Files.exists(place) && !Files.isWritable(place)) {
        return Optional.of(
            "the agent cannot write to %1$s; mount its disk, or type as root: chown %2$s %1$s"
                .formatted(place, System.getProperty("user.name")));
      }
    }
    for (Path entry : DataFiles.listIn(data)) {
      Optional<Path> point = MountPoints.findWithin(data.toRealPath().resolve(entry.getFileName()));
      if (point.isPresent()) {
        return Optional.of(
            "%s is a mount point among PostgreSQL's files, so they cannot be replaced; use that disk as a tablespace instead"
                .formatted(point.get()));
      }
    }
    Optional<Path> missing =
        isOccupied() ? new Tablespaces(liveDirectory()).findMissingDirectory() : Optional.empty();
    return missing.map(place ->
        "%s has no files of this node's tablespace: mount its disk; or, if they are lost, delete the link to it in %s"
            .formatted(place, data.resolve("pg_tblspc")));
  }

  /** Returns whether {@link #recover} has work to do. It waits for a move that is under way. */
  public boolean isInterrupted() {
    synchronized (MOVING) {
      return Files.exists(openMoveLog().file());
    }
  }

  /** Completes a move that a crash has interrupted. */
  public void recover() throws IOException {
    synchronized (MOVING) {
      if (Files.exists(openMoveLog().file()) && !isOccupied()) {
        openMoveLog().run();
      }
      // The move is complete or has not begun, or an operator has put other data here.
      if (Files.exists(openMoveLog().file()) && isOccupied()) {
        DurableFiles.delete(openMoveLog().file());
      }
    }
  }

  public boolean isOccupied() {
    return Files.exists(paths.dataDir().resolve(VERSION));
  }

  /** Moves the data of a stopped server away. The node then has no data. */
  public void moveOut(Path to, Purpose purpose) throws IOException {
    run(planMoveOut(new DataDirectory(to), purpose));
  }

  /**
   * Moves complete data into the data directory of a node that has no data. Then deletes what is
   * left at {@code from}.
   */
  public void moveIn(Path from) throws IOException {
    run(planMoveIn(new DataDirectory(from)));
    recover();
    delete(from);
    LostAndFound.makeReadable(liveDirectory());
    paths.deleteWorkIfEmpty();
  }

  private void run(List<Step> steps) throws IOException {
    synchronized (MOVING) {
      openMoveLog().write(steps);
      openMoveLog().run();
    }
  }

  List<Step> planMoveOut(DataDirectory to, Purpose purpose) throws IOException {
    delete(to.path());
    DurableFiles.createPrivateDirectories(to.path());
    List<Step> steps = new ArrayList<>();
    steps.add(planRename(paths.dataDir().resolve(VERSION), to.path()));
    DataFiles.listIn(paths.dataDir()).forEach(entry -> steps.add(planRename(entry, to.path())));

    Optional<Path> disk = SeparateWalDisk.findWalDirectory(liveDirectory());
    Path wal =
        disk.map(place -> SeparateWalDisk.resolveWorkDirectory(place, to))
            .orElse(to.walDirectory());
    DurableFiles.createPrivateDirectories(wal);
    steps.addAll(planWalMove(liveDirectory(), wal));
    disk.ifPresent(_ -> steps.add(new Step(Action.LINK, to.walDirectory(), wal)));

    Tablespaces tablespaces = new Tablespaces(liveDirectory());
    for (Map.Entry<Long, Path> link : tablespaces.readLinks().entrySet()) {
      Path place = link.getValue();
      if (purpose == Purpose.REWIND
          || (purpose == Purpose.DELETE && !tablespaces.isShared(place, paths.dataDir()))) {
        Path away = Tablespaces.chooseWorkDirectory(place);
        DurableFiles.createPrivateDirectories(away);
        tablespaces.listOwnEntries(place).forEach(files -> steps.add(planRename(files, away)));
        place = away;
      }
      steps.add(new Step(Action.LINK, new Tablespaces(to).linkPath(link.getKey()), place));
    }
    return steps;
  }

  List<Step> planMoveIn(DataDirectory from) throws IOException {
    Path data = paths.dataDir();
    if (!(liveDirectory().inspectContents() instanceof DataDirectory.Contents.Nothing)) {
      throw new IOException("other files have appeared in " + data + ", and are not replaced");
    }
    if (Files.notExists(openMoveLog().file())) { // a new mount point is open to all users
      Files.setPosixFilePermissions(data, Files.getPosixFilePermissions(from.path()));
    }
    // Deletes stray files, such as a standby.signal that was written after the old data had left.
    for (Path stray :
        Stream.concat(
                DataFiles.listIn(data).stream(), DataFiles.listInWal(liveDirectory()).stream())
            .toList()) {
      DurableFiles.deleteTree(stray);
    }
    // The WAL is planned first. That may rename the old pg_wal to a name that a host file of the
    // new data has too.
    List<Step> walSteps = planWalIn(from);
    List<Step> steps = new ArrayList<>();
    Stream.concat(
            DataFiles.listIn(from.path()).stream(), DataFiles.listHostFiles(from.path()).stream())
        .map(entry -> planRename(entry, data))
        .filter(step -> Files.notExists(step.to(), LinkOption.NOFOLLOW_LINKS))
        .forEach(steps::add);
    steps.addAll(walSteps);
    steps.addAll(planTablespacesIn(new Tablespaces(from)));
    steps.add(planRename(from.path().resolve(VERSION), data));
    return steps;
  }

  /**
   * Returns whether {@code pg_wal} stays when these data move in. Otherwise the caller must first
   * copy its segments that wait for the archive.
   */
  public boolean keepsWalDirectoryFor(DataDirectory from) throws IOException {
    return Files.exists(liveDirectory().walDirectory())
        && SeparateWalDisk.findWalDirectory(from)
            .map(DurableFiles::parentOf)
            .equals(SeparateWalDisk.findWalDirectory(liveDirectory()));
  }

  private List<Step> planWalIn(DataDirectory from) throws IOException {
    Path wal = liveDirectory().walDirectory();
    boolean stays = keepsWalDirectoryFor(from);
    if (!stays || from.path().equals(paths.bootstrapDirectory())) {
      DurableFiles.deleteTree(AgentFile.UNARCHIVED_WAL.pathIn(paths.dataDir()));
    }
    if (stays) {
      return planWalMove(from, wal);
    }
    try {
      DurableFiles.delete(wal); // agent.postgres.wal_dir names a new place
    } catch (DirectoryNotEmptyException e) {
      Path aside = wal.resolveSibling("pg_wal.old");
      for (int n = 2; Files.exists(aside, LinkOption.NOFOLLOW_LINKS); n++) {
        aside = wal.resolveSibling("pg_wal.old." + n);
      }
      DurableFiles.move(wal, aside); // only the host's files are left in it
    }
    return List.of(planRename(from.walDirectory(), paths.dataDir()));
  }

  /**
   * Plans the move of each tablespace into its usual directory. A tablespace stays in its
   * subdirectory if another server has files in the usual directory.
   */
  private List<Step> planTablespacesIn(Tablespaces tablespaces) throws IOException {
    List<Step> steps = new ArrayList<>();
    for (Map.Entry<Long, Path> link : tablespaces.readLinks().entrySet()) {
      Path place = link.getValue();
      Path above = DurableFiles.parentOf(place);
      if (!Tablespaces.findOriginalLocation(place).equals(place)
          && tablespaces.listOwnEntries(above).isEmpty()) {
        tablespaces.listOwnEntries(place).forEach(files -> steps.add(planRename(files, above)));
        steps.add(new Step(Action.CLEAR, place, place));
        place = above;
      }
      steps.add(
          new Step(Action.LINK, new Tablespaces(liveDirectory()).linkPath(link.getKey()), place));
    }
    return steps;
  }

  private static List<Step> planWalMove(DataDirectory from, Path to) {
    return Files.notExists(from.walDirectory())
        ? List.of()
        : List.of(new Step(Action.MOVE_WAL, from.walDirectory(), to));
  }

  private static Step planRename(Path entry, Path directory) {
    return new Step(Action.RENAME, entry, directory.resolve(entry.getFileName()));
  }

  /** Deletes data in a work directory, with their WAL and tablespaces on other disks. */
  public void delete(Path draft) throws IOException {
    new Tablespaces(new DataDirectory(draft)).delete(paths.dataDir());
    SeparateWalDisk.delete(new DataDirectory(draft), liveDirectory());
    DurableFiles.deleteTree(draft);
  }

  /** Deletes replaced data, and the damaged data that interrupted rewinds left. */
  public void deleteReplaced() throws IOException {
    delete(paths.oldDataDirectory());
    deleteRewinds();
  }

  public void deleteRewinds() throws IOException {
    paths.journal().delete();
    for (Path rewind : paths.listRewindDirectories()) {
      delete(rewind);
    }
    paths.deleteWorkIfEmpty();
  }
}
