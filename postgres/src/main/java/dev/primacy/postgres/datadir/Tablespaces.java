package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The tablespaces of one data directory. Their files are elsewhere: {@code pg_tblspc} contains a
 * link for each of them.
 *
 * <p>Data in a work directory have theirs below the directories that operators chose for the
 * tablespaces. So the old data stay complete until they are deleted.
 */
public record Tablespaces(DataDirectory data) {

  // Short, because pg_basebackup copies no link to a path of more than 99 bytes.
  private static final String NAME = "primacy-";
  private static final Pattern COPY = Pattern.compile(NAME + "[0-9a-f]{8}");

  /** Returns the directory of each tablespace, by the tablespace's OID. */
  public SortedMap<Long, Path> readLinks() throws IOException {
    SortedMap<Long, Path> links = new TreeMap<>();
    Path all = data.path().resolve("pg_tblspc");
    if (Files.exists(all)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(all, Files::isSymbolicLink)) {
        for (Path link : entries) {
          Path target = Files.readSymbolicLink(link);
          links.put(
              Long.parseLong(link.getFileName().toString()),
              target.isAbsolute() ? target : all.toRealPath().resolve(target).normalize());
        }
      }
    }
    return links;
  }

  public Path linkPath(long oid) {
    return data.path().resolve("pg_tblspc/" + oid);
  }

  /**
   * Returns the directory that an operator chose for a tablespace.
   *
   * @param location where the tablespace is on any node
   */
  public static Path findOriginalLocation(Path location) throws IOException {
    return isCopy(location) || ReplacementPaths.isWork(location)
        ? findOriginalLocation(DurableFiles.parentOf(location))
        : location;
  }

  /** Returns a new directory for a copy of a tablespace. */
  public static Path chooseCopyDirectory(Path location) throws IOException {
    return findOriginalLocation(location).resolve(NAME + generateRandomDigits());
  }

  /** Returns a new directory for a tablespace's files while they are rewound or deleted. */
  public static Path chooseWorkDirectory(Path location) {
    return location.resolve(ReplacementPaths.WORK + "-" + generateRandomDigits());
  }

  private static String generateRandomDigits() {
    return HexFormat.of().toHexDigits(new SecureRandom().nextInt());
  }

  /** Whether {@link #chooseCopyDirectory} may have chosen this directory. */
  public static boolean isCopy(Path directory) {
    return COPY.matcher(String.valueOf(directory.getFileName())).matches();
  }

  /** Returns the directory of a tablespace without files: perhaps its disk is not mounted. */
  public Optional<Path> findMissingDirectory() throws IOException {
    for (Path directory : readLinks().values()) {
      if (listOwnEntries(directory).isEmpty()) {
        return Optional.of(directory);
      }
    }
    return Optional.empty();
  }

  /**
   * Deletes the files of all tablespaces, before a work directory is deleted.
   *
   * @param dataDir the node's data directory, whose tablespaces stay
   */
  public void delete(Path dataDir) throws IOException {
    if (Files.notExists(data.path().resolve("PG_VERSION"))) {
      return; // the copy was never complete, or its tablespaces have already been deleted
    }
    for (Path directory : readLinks().values()) {
      if (Files.exists(directory) && !isShared(directory, dataDir)) {
        // An interrupted rewind may have left PG_VERSION empty.
        if (!ReplacementPaths.isWork(directory)) {
          for (Path files : listOwnEntries(directory)) {
            DurableFiles.deleteTree(files);
          }
        }
        clear(directory);
      }
    }
  }

  /** Deletes a work directory, and a copy's directory if nothing is left in it. */
  public static void clear(Path directory) throws IOException {
    Path copy = directory;
    if (ReplacementPaths.isWork(directory)) {
      DurableFiles.deleteTree(directory);
      copy = DurableFiles.parentOf(directory);
    }
    if (isCopy(copy) && listEntries(copy).isEmpty()) {
      Files.deleteIfExists(copy);
    }
  }

  /** Returns what the tablespace has in its directory. Other versions may have data there, too. */
  public List<Path> listOwnEntries(Path directory) throws IOException {
    String prefix = "PG_" + data.readMajorVersion() + "_";
    return listEntries(directory).stream()
        .filter(path -> path.getFileName().toString().startsWith(prefix))
        .toList();
  }

  private static List<Path> listEntries(Path directory) throws IOException {
    List<Path> content = new ArrayList<>();
    if (Files.exists(directory)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
        entries.forEach(content::add);
      }
    }
    return content;
  }

  /**
   * Whether other data have a tablespace there: the node's own, those beside them, or those of a
   * running server on this host. If a primary and its standby are on one host, PostgreSQL lets them
   * share the directory of a new tablespace.
   */
  public boolean isShared(Path directory, Path dataDir) throws IOException {
    Path parent = DurableFiles.parentOf(dataDir);
    List<Path> others = Files.isReadable(parent) ? listEntries(parent) : List.of(dataDir);
    return others.stream().anyMatch(other -> isLinkedFrom(directory, other))
        || isUsedByAnotherServer(directory);
  }

  public boolean isUsedByAnotherServer(Path directory) throws IOException {
    // The working directory of a server is its data directory.
    return RunningProcesses.listPids().stream()
        .map(RunningProcesses::toWorkingDirectoryLink)
        .anyMatch(other -> isLinkedFrom(directory, other));
  }

  private boolean isLinkedFrom(Path directory, Path other) {
    try {
      if (!Files.isSameFile(other, data.path())) {
        DataDirectory others = new DataDirectory(other);
        for (Path used : new Tablespaces(others).readLinks().values()) {
          if (Files.exists(used)
              && Files.isSameFile(used, directory)
              && others.readMajorVersion() == data.readMajorVersion()) {
            return true;
          }
        }
      }
      return false;
    } catch (IOException | NumberFormatException e) {
      return false; // the process has ended, or belongs to another user
    }
  }
}
