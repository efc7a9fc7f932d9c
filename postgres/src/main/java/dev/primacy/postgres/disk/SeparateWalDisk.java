package dev.primacy.postgres.disk;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.MountPoints;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;

/**
 * Keeps WAL on a disk of its own when a node's data are made or replaced. Data in a work directory
 * have their own directory on that disk, so that the old data stay complete until they are deleted.
 */
public final class SeparateWalDisk {

  private static final String NAME = "primacy-wal-";

  private SeparateWalDisk() {}

  /** Returns the real directory of {@code pg_wal} if that is a link or a mount point. */
  public static Optional<Path> findWalDirectory(DataDirectory data) throws IOException {
    Path wal = data.walDirectory();
    return Files.exists(wal) && (Files.isSymbolicLink(wal) || MountPoints.isAt(wal))
        ? Optional.of(wal.toRealPath())
        : Optional.empty();
  }

  /**
   * Returns the directory below which new data get their WAL; empty if that is in the data
   * directory. It is the present one, unless the configuration names another.
   */
  public static Optional<Path> chooseWalLocation(LocalServerSettings config) throws IOException {
    DataDirectory data = config.directory();
    Optional<Path> present = findWalDirectory(data);
    if (config.walDir().isEmpty()) {
      return Files.exists(data.walDirectory())
          ? present
          : new DataMountCheck(config.volumeMarkerFile())
              .readLastWalLocation(data)
              .map(wal -> isNamed(wal) ? DurableFiles.parentOf(wal) : wal);
    }
    Path wanted = config.walDir().get();
    boolean stays =
        present.isPresent()
            && (!Files.isSymbolicLink(data.walDirectory())
                || (Files.exists(wanted) && present.get().startsWith(wanted.toRealPath())));
    return stays ? present : config.walDir();
  }

  /** Returns the option of {@code initdb} and {@code pg_basebackup} that puts WAL there, if any. */
  public static List<String> buildWaldirOption(LocalServerSettings config, Path draft)
      throws IOException {
    return chooseNewDirectory(config, new DataDirectory(draft))
        .map(wal -> "--waldir=" + wal)
        .stream()
        .toList();
  }

  private static Optional<Path> chooseNewDirectory(LocalServerSettings config, DataDirectory draft)
      throws IOException {
    Optional<Path> place = chooseWalLocation(config);
    return place.equals(findWalDirectory(config.directory()))
        ? place.map(wal -> resolveWorkDirectory(wal, draft))
        : place.map(disk -> disk.resolve(NAME + Long.toHexString(new SecureRandom().nextLong())));
  }

  static Path resolveWorkDirectory(Path wal, DataDirectory draft) {
    return wal.resolve(ReplacementPaths.WORK + "-" + draft.path().getFileName());
  }

  private static boolean isNamed(Path wal) {
    return String.valueOf(wal.getFileName()).startsWith(NAME);
  }

  /**
   * Gives a restored backup a WAL directory of its own, in the place where this host keeps WAL. A
   * restored link leads to the WAL of other data, which stays untouched.
   */
  public static void relocateRestoredWal(LocalServerSettings config, DataDirectory restored)
      throws IOException {
    Path wal = restored.walDirectory();
    if (Files.isSymbolicLink(wal)) {
      Files.delete(wal);
    }
    DurableFiles.deleteTree(wal.resolve("archive_status"));
    Files.createDirectories(wal);
    Optional<Path> own = chooseNewDirectory(config, restored);
    if (own.isPresent()) {
      DurableFiles.createPrivateDirectories(own.get());
      for (String name : DurableFiles.listNames(wal)) {
        Files.copy(wal.resolve(name), own.get().resolve(name));
      }
      DurableFiles.deleteTree(wal);
      Files.createSymbolicLink(wal, own.get());
    }
    Files.createDirectories(wal.resolve("archive_status"));
  }

  /** Deletes the WAL that data in a work directory have on that disk, and never the node's own. */
  public static void delete(DataDirectory draft, DataDirectory live) throws IOException {
    Optional<Path> linked = findWalDirectory(draft);
    Optional<Path> present = findWalDirectory(live);
    if (linked.isPresent()
        && (isNamed(linked.get()) || ReplacementPaths.isWork(linked.get()))
        && present.filter(wal -> wal.startsWith(linked.get())).isEmpty()) {
      DurableFiles.deleteTree(linked.get());
    }
    if (present.isPresent()) { // a crash may have come before the link was made
      DurableFiles.deleteTree(resolveWorkDirectory(present.get(), draft));
    }
  }
}
