package dev.primacy.agent.local;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A data directory that is made once for all tests of a JVM, because a copy is much cheaper.
 *
 * <p>A test changes few of the 1,600 files of a copy. The next copy takes over the other files,
 * because creating and deleting them all would take a quarter of the CPU time.
 */
final class DataTemplate {
  /** Creates the data, and leaves the server stopped. */
  interface Recipe {
    void make(TestServer server) throws IOException, SQLException;
  }

  private static final List<String> LARGE_DIRECTORIES = List.of("base", "pg_wal");

  /** The data for one version of PostgreSQL, and the large directories of former copies. */
  private record Original(Path data, Deque<Path> spares) {}

  private final Recipe recipe;
  private final Map<Path, Original> originalByBinDir = new HashMap<>();
  private final Map<Path, PosixFileAttributes> attributesByOriginalFile = new HashMap<>();

  DataTemplate(Recipe recipe) {
    this.recipe = recipe;
  }

  synchronized void copyTo(TestServer server) throws IOException {
    Original original = originalFor(server);
    Path data = server.config.dataDir();
    Path spare = original.spares().peek();
    if (spare != null && tryMove(spare, data)) {
      original.spares().pop();
      deleteChanged(data, original.data());
    }
    List<String> copy = List.of("cp", "-auT", original.data().toString(), data.toString());
    assertThat(ProgramRunner.run(copy, "", TestServer.WAIT_TIMEOUT).failure()).isEmpty();
  }

  /** Keeps files for the next copy. No process may use the data of this server any more. */
  synchronized void takeBack(TestServer server) throws IOException {
    Original original = originalFor(server);
    Path spare = Files.createTempDirectory(DurableFiles.parentOf(original.data()), "spare");
    for (String name : LARGE_DIRECTORIES) {
      Path directory = server.config.dataDir().resolve(name);
      if (Files.isDirectory(directory, NOFOLLOW_LINKS)) {
        var _ = tryMove(directory, spare.resolve(name));
      }
    }
    original.spares().push(spare);
  }

  /** Returns false if the two paths are on different file systems. */
  private static boolean tryMove(Path from, Path to) throws IOException {
    try {
      Files.move(from, to, ATOMIC_MOVE);
      return true;
    } catch (AtomicMoveNotSupportedException e) {
      return false;
    }
  }

  /** A copy has the modification time of its original until something writes to it. */
  private void deleteChanged(Path copy, Path original) throws IOException {
    PosixFileAttributes wanted = attributesByOriginalFile.get(original);
    if (wanted == null) {
      DurableFiles.deleteTree(copy);
      return;
    }
    PosixFileAttributes found = readAttributes(copy);
    if (found.isDirectory() && wanted.isDirectory()) {
      for (String name : DurableFiles.listNames(copy)) {
        deleteChanged(copy.resolve(name), original.resolve(name));
      }
    } else if (found.size() != wanted.size()
        || !found.lastModifiedTime().equals(wanted.lastModifiedTime())
        || !found.permissions().equals(wanted.permissions())) {
      DurableFiles.deleteTree(copy);
    }
  }

  private static PosixFileAttributes readAttributes(Path file) throws IOException {
    return Files.readAttributes(file, PosixFileAttributes.class, NOFOLLOW_LINKS);
  }

  private Original originalFor(TestServer server) throws IOException {
    Path binDir = server.config.binDir();
    Original original = originalByBinDir.get(binDir);
    if (original == null) {
      original = new Original(make(binDir), new ArrayDeque<>());
      originalByBinDir.put(binDir, original);
      try (Stream<Path> files = Files.walk(original.data())) {
        for (Path file : files.toList()) {
          attributesByOriginalFile.put(file, readAttributes(file));
        }
      }
    }
    return original;
  }

  private Path make(Path binDir) throws IOException {
    Path root = TestCluster.createDirectory();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(root)));
    TestServer server = new TestServer(binDir, root, "template", false);
    try {
      recipe.make(server);
    } catch (SQLException e) {
      throw new IOException("no template", e);
    } finally {
      server.local.close();
    }
    makeSparse(server.config.directory().walDirectory());
    return server.config.dataDir();
  }

  /** The last segment is mostly zeros, and {@code cp} skips holes. A failure costs only time. */
  private static void makeSparse(Path wal) throws IOException {
    for (String name : DurableFiles.listNames(wal, name -> name.matches("\\p{XDigit}{24}"))) {
      List<String> dig = List.of("fallocate", "--dig-holes", wal.resolve(name).toString());
      var _ = ProgramRunner.run(dig, "", TestServer.WAIT_TIMEOUT);
    }
  }

  private static void delete(Path root) {
    try {
      DurableFiles.deleteTree(root);
    } catch (IOException e) {
      System.err.println("left behind: " + root + ", " + e);
    }
  }
}
