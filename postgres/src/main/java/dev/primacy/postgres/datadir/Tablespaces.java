package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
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
 * <p>Every copy of the data gets new directories, below those that operators chose for the
 * tablespaces. So the old data stay complete until they are deleted.
 */
public record Tablespaces(DataDirectory data) {

  // Short, because pg_basebackup copies no link to a path of more than 99 bytes.
  private static final String NAME = "primacy-";
  private static final Pattern COPY = Pattern.compile(NAME + "[0-9a-f]{8}");

  /** Returns the directory of each tablespace, by the tablespace's OID. */
  public SortedMap<Long, Path> links() throws IOException {
    SortedMap<Long, Path> links = new TreeMap<>();
    Path all = data.path().resolve("pg_tblspc");
    if (Files.exists(all)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(all, Files::isSymbolicLink)) {
        for (Path link : entries) {
          links.put(
              Long.parseLong(link.getFileName().toString()),
              all.resolve(Files.readSymbolicLink(link)));
        }
      }
    }
    return links;
  }

  /**
   * Returns the directory that an operator chose for a tablespace.
   *
   * @param location where the tablespace is on any node
   */
  public static Path chosen(Path location) throws IOException {
    return isCopy(location) ? DurableFiles.parentOf(location) : location;
  }

  /** Returns a new directory for a copy of a tablespace. */
  public static Path forCopy(Path location) throws IOException {
    return chosen(location)
        .resolve(NAME + HexFormat.of().toHexDigits(new SecureRandom().nextInt()));
  }

  private static boolean isCopy(Path directory) {
    return COPY.matcher(String.valueOf(directory.getFileName())).matches();
  }

  /** Returns the directory of a tablespace without files: perhaps its disk is not mounted. */
  public Optional<Path> missing() throws IOException {
    for (Path directory : links().values()) {
      if (own(directory).isEmpty()) {
        return Optional.of(directory);
      }
    }
    return Optional.empty();
  }

  /** Returns something else in a directory of a tablespace. {@code pg_rewind} would delete it. */
  public Optional<Path> foreign() throws IOException {
    for (Path directory : links().values()) {
      List<Path> other = content(directory);
      other.removeAll(own(directory));
      if (!other.isEmpty()) {
        return Optional.of(other.getFirst());
      }
    }
    return Optional.empty();
  }

  /** Deletes the files of all tablespaces, before the data directory itself is deleted. */
  void delete() throws IOException {
    if (Files.notExists(data.path().resolve("PG_VERSION"))) {
      return; // the copy was never complete, or its tablespaces have already been deleted
    }
    for (Path directory : links().values()) {
      if (Files.exists(directory) && !isUsedElsewhere(directory.toRealPath())) {
        for (Path files : own(directory)) {
          DurableFiles.deleteTree(files);
        }
        if (isCopy(directory) && content(directory).isEmpty()) {
          Files.delete(directory);
        }
      }
    }
  }

  /** Returns what the tablespace has in its directory. Other versions may have data there, too. */
  private List<Path> own(Path directory) throws IOException {
    String prefix = "PG_" + data.majorVersion() + "_";
    return content(directory).stream()
        .filter(path -> path.getFileName().toString().startsWith(prefix))
        .toList();
  }

  private static List<Path> content(Path directory) throws IOException {
    List<Path> content = new ArrayList<>();
    if (Files.exists(directory)) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
        entries.forEach(content::add);
      }
    }
    return content;
  }

  /**
   * Whether other data have a tablespace there: a data directory beside this one, or that of a
   * running server on this host. If a primary and its standby are on one host, PostgreSQL lets them
   * share the directory of a new tablespace.
   */
  private boolean isUsedElsewhere(Path directory) throws IOException {
    Path self = data.path().toRealPath();
    List<Path> others = content(DurableFiles.parentOf(self));
    try (DirectoryStream<Path> processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
      // The working directory of a server is its data directory.
      processes.forEach(process -> others.add(process.resolve("cwd")));
    }
    return others.stream().anyMatch(other -> leadsTo(directory, other, self));
  }

  private static boolean leadsTo(Path directory, Path data, Path except) {
    try {
      if (!data.toRealPath().equals(except)) {
        for (Path used : new Tablespaces(new DataDirectory(data)).links().values()) {
          if (Files.exists(used) && used.toRealPath().equals(directory)) {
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
