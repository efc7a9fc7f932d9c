package dev.primacy.localcluster;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The directory in which running playgrounds register, so that other commands find them. All users
 * find the playgrounds of root. Those of another user are found only by that user. Files of other
 * owners are ignored.
 */
public final class PlaygroundDiscoveryDirectory {

  private static final String SUFFIX = ".playground";
  private static final Path SHARED_DIRECTORY = Path.of("/run/primacy/playgrounds");

  private final List<Path> readFrom;
  private final Path writeTo;

  PlaygroundDiscoveryDirectory(List<Path> readFrom, Path writeTo) {
    this.readFrom = List.copyOf(readFrom);
    this.writeTo = writeTo;
  }

  /** {@code PRIMACY_PLAYGROUNDS} names another directory, which hides all other playgrounds. */
  public static PlaygroundDiscoveryDirectory of(Map<String, String> environment) {
    String named = environment.getOrDefault("PRIMACY_PLAYGROUNDS", "");
    if (!named.isBlank()) {
      Path directory = Path.of(named);
      return new PlaygroundDiscoveryDirectory(List.of(directory), directory);
    }
    if (OsUser.isRoot()) {
      return new PlaygroundDiscoveryDirectory(List.of(SHARED_DIRECTORY), SHARED_DIRECTORY);
    }
    String home = environment.getOrDefault("HOME", System.getProperty("user.home", "."));
    String state = environment.getOrDefault("XDG_STATE_HOME", "");
    Path own =
        (state.isBlank() ? Path.of(home, ".local", "state") : Path.of(state))
            .resolve("primacy")
            .resolve("playgrounds");
    return new PlaygroundDiscoveryDirectory(List.of(own, SHARED_DIRECTORY), own);
  }

  /**
   * Returns the files of all running playgrounds, newest first. One in another network namespace is
   * left out: it may have the same addresses, but has other certificates.
   */
  public List<PlaygroundDiscoveryFile> listRunning() {
    return readAll(readFrom).stream()
        .map(Found::marker)
        .filter(PlaygroundDiscoveryFile::isRunning)
        .filter(marker -> !RunningProcesses.isInOtherNetworkNamespace(marker.owner().pid()))
        .sorted(
            Comparator.comparingLong(
                    (PlaygroundDiscoveryFile marker) -> marker.owner().startedMillis())
                .thenComparingLong(marker -> marker.owner().pid())
                .reversed())
        .toList();
  }

  /** Returns the caller's files whose playground ended without removing them. */
  List<Found> listStale() {
    return readAll(List.of(writeTo)).stream().filter(found -> !found.marker().isRunning()).toList();
  }

  /** A discovery file's content, and its path. */
  record Found(Path file, PlaygroundDiscoveryFile marker) {}

  Path write(PlaygroundDiscoveryFile marker) throws IOException {
    Files.createDirectories(writeTo);
    if (writeTo.equals(SHARED_DIRECTORY)) { // regardless of root's umask
      Files.setPosixFilePermissions(writeTo, PosixFilePermissions.fromString("rwxr-xr-x"));
      Files.setPosixFilePermissions(
          writeTo.resolveSibling("."), PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    Path file = writeTo.resolve(marker.owner().pid() + SUFFIX);
    DurableFiles.write(file, marker.format(), PosixFilePermissions.fromString("rw-r--r--"));
    return file;
  }

  private static List<Found> readAll(List<Path> folders) {
    List<Found> found = new ArrayList<>();
    for (Path folder : folders) {
      if (Files.isDirectory(folder)) {
        try (Stream<Path> files = Files.list(folder)) {
          files
              .filter(file -> file.getFileName().toString().endsWith(SUFFIX))
              .sorted()
              .forEach(file -> read(file, found));
        } catch (IOException e) {
          // The directory is gone, or this user may not read it: there is no usable playground.
        }
      }
    }
    return found;
  }

  private static void read(Path file, List<Found> found) {
    try {
      String owner = Files.getOwner(file).getName();
      if (owner.equals("root") || owner.equals(System.getProperty("user.name"))) {
        PlaygroundDiscoveryFile.parse(Files.readString(file))
            .ifPresent(m -> found.add(new Found(file, m)));
      }
    } catch (IOException e) {
      // The playground has just ended and removed its file.
    }
  }
}
