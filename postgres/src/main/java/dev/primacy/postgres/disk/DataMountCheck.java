package dev.primacy.postgres.disk;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.MountPoints;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.Tablespaces;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Detects that a file system of the data, the WAL or a tablespace is not mounted. The data are then
 * not lost, only unreachable. So the agent must not create new data on the disk below the mount
 * point.
 *
 * @param note file in the agent's own directory with the mount points, and the target of {@code
 *     pg_wal}
 */
public record DataMountCheck(Path note) {

  private static final Path FSTAB = Path.of("/etc/fstab");

  /** Saves where the data are. Returns false if that fails, or a part of them is missing now. */
  public boolean saveMountPoints(DataDirectory data) {
    try {
      boolean complete =
          Files.exists(data.walDirectory().resolve("archive_status"))
              && new Tablespaces(data).findMissingDirectory().isEmpty();
      if (complete) {
        save(data);
      }
      return complete;
    } catch (IOException | NumberFormatException e) {
      return false; // a full disk of the agent must not make the server look broken
    }
  }

  private void save(DataDirectory data) throws IOException {
    SortedSet<String> lines = new TreeSet<>();
    for (Path place : data.listStorageDirectories()) {
      MountPoints.findFor(place.toRealPath()).ifPresent(point -> lines.add(point + "\n"));
    }
    if (Files.isSymbolicLink(data.walDirectory())) {
      lines.add(formatWalKey(data) + data.walDirectory().toRealPath() + "\n");
    }
    DurableFiles.writeIfChanged(note, String.join("", lines));
  }

  private static String formatWalKey(DataDirectory data) {
    return "link " + data.walDirectory() + " -> ";
  }

  /** Returns where {@code pg_wal} led before the data directory was emptied. */
  Optional<Path> readLastWalLocation(DataDirectory data) throws IOException {
    return readLines(note).stream()
        .filter(line -> line.startsWith(formatWalKey(data)))
        .map(line -> Path.of(line.substring(formatWalKey(data).length())))
        .findFirst();
  }

  /** Describes a saved mount point at which no file system is mounted now. */
  public Optional<String> findMissingMount() throws IOException {
    for (Path point : readMountPoints()) {
      if (!MountPoints.isAt(point)) {
        return Optional.of(
            "no file system is mounted at %s, which held the data; mount it; or, if those data are lost, delete %s to clone the data again"
                .formatted(point, note));
      }
    }
    return Optional.empty();
  }

  private List<Path> readMountPoints() throws IOException {
    return DurableFiles.parse(
            note,
            text -> text.lines().filter(line -> !line.startsWith("link ")).map(Path::of).toList(),
            "make sure that the disks of the data are mounted, and delete it")
        .orElse(List.of());
  }

  /** Says why this host's disks cannot take new data now; empty if they can. */
  public static Optional<String> findObstacle(LocalServerSettings config) throws IOException {
    DataMover mover = DataMover.of(config);
    List<Path> places =
        new ArrayList<>(SeparateWalDisk.chooseWalLocation(config).stream().toList());
    if (!(config.directory().inspectContents() instanceof DataDirectory.Contents.Data)) {
      places.add(new DataDirectory(mover.paths().dataDir()).walDirectory());
    }
    return Stream.of(
            new DataMountCheck(config.volumeMarkerFile()).findMissingMount(),
            findUnmounted(places),
            mover.findObstacle())
        .flatMap(Optional::stream)
        .findFirst();
  }

  /**
   * Describes a missing file system by the host's own list, because a new node has no state file.
   */
  public static Optional<String> findUnmounted(Collection<Path> places) throws IOException {
    return Files.isReadable(FSTAB) ? findUnmounted(places, FSTAB) : Optional.empty();
  }

  static Optional<String> findUnmounted(Collection<Path> places, Path fstab) throws IOException {
    for (String line : readLines(fstab)) {
      String[] words = line.strip().split("\\s+", -1);
      if (words.length < 2 || words[0].startsWith("#") || !words[1].matches("/\\p{ASCII}+")) {
        continue;
      }
      Path point = Path.of(words[1].replace("\\040", " "));
      for (Path place : places) {
        if ((place.startsWith(point) || toRealPath(place).startsWith(point))
            && !MountPoints.isAt(point)) {
          return Optional.of(
              "no file system is mounted at %s, so no data are put there; mount it, or remove its line from %s"
                  .formatted(point, fstab));
        }
      }
    }
    return Optional.empty();
  }

  private static Path toRealPath(Path path) throws IOException {
    return Files.exists(path)
        ? path.toRealPath()
        : toRealPath(DurableFiles.parentOf(path)).resolve(path.getFileName());
  }

  private static List<String> readLines(Path file) throws IOException {
    return DurableFiles.read(file).orElse("").lines().toList();
  }
}
