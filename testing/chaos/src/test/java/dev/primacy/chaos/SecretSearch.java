package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.localcluster.LocalClusterLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;

/**
 * Looks for secrets where they must not be: in command lines and environments of processes, all the
 * time, and in the files of a cluster.
 */
final class SecretSearch implements AutoCloseable {

  private static final long LARGEST = 8 << 20; // larger files are WAL

  private final Set<String> secrets;
  private final SortedSet<String> found = new ConcurrentSkipListSet<>();
  private final Thread watch = Thread.ofPlatform().daemon().name("secrets").unstarted(this::watch);
  private volatile boolean ended;

  private SecretSearch(Set<String> secrets) {
    this.secrets = secrets;
  }

  static SecretSearch of(Set<String> secrets) {
    SecretSearch search = new SecretSearch(secrets);
    search.watch.start();
    return search;
  }

  boolean contains(String text) {
    return secrets.stream().anyMatch(text::contains);
  }

  private void watch() {
    while (!ended) {
      ProcessHandle.allProcesses()
          .map(process -> Path.of("/proc", Long.toString(process.pid())))
          .flatMap(process -> Stream.of(process.resolve("cmdline"), process.resolve("environ")))
          .filter(this::isIn)
          .forEach(
              file -> found.add(file.getFileName() + ": " + text(file.resolveSibling("comm"))));
    }
  }

  /** Returns all processes that have shown a secret until now. */
  SortedSet<String> processes() {
    return found;
  }

  /** Returns the files with a secret, except the directories where the secrets were planted. */
  List<String> files(LocalClusterLayout plan) throws IOException {
    Path root = plan.directory();
    List<String> with = new ArrayList<>();
    for (Path file : listFiles(root).toList()) {
      if (!file.startsWith(root.resolve("secrets"))
          && !file.startsWith(plan.tlsDirectory())
          && !file.startsWith(root.resolve("program")) // has the classes of this test
          && file.toFile().length() < LARGEST
          && isIn(file)) {
        with.add(root.relativize(file) + " " + Files.getPosixFilePermissions(file).size());
      }
    }
    return with;
  }

  /** Unlike {@link Files#walk}, it goes on if a running process removes a file. */
  private static Stream<Path> listFiles(Path path) {
    return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)
        ? Stream.ofNullable(path.toFile().list())
            .flatMap(Stream::of)
            .flatMap(name -> listFiles(path.resolve(name)))
        : Stream.of(path).filter(Files::isRegularFile);
  }

  private boolean isIn(Path file) {
    return contains(text(file));
  }

  private static String text(Path file) {
    try {
      return Files.readString(file, ISO_8859_1).strip();
    } catch (IOException e) {
      return ""; // the process has ended, or the file was removed
    }
  }

  @Override
  public void close() {
    ended = true;
  }
}
