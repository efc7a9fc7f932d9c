package dev.primacy.consensus;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Sets aside the Raft files of a manager that gives up its membership, in a subdirectory of its own
 * directory. The files are kept: if the group is lost, this log may be the only copy.
 */
final class RaftFilesArchive {

  /**
   * Name of the file that orders the next start to abandon the directory. It is moved last, so that
   * an interrupted move is resumed.
   */
  static final String ORDER = "leave";

  private static final List<String> FILES = List.of("identity", "mark", "raft", "removed", ORDER);

  private RaftFilesArchive() {}

  /**
   * Moves all files aside; does nothing in an unused directory. The next call finishes an
   * interrupted move.
   */
  static void everythingIn(Path root) throws IOException {
    List<Path> found = FILES.stream().map(root::resolve).filter(Files::exists).toList();
    if (found.isEmpty()) {
      return;
    }
    Path aside = next(root.resolve("set-aside"));
    Files.createDirectories(aside);
    for (Path file : found) {
      Files.move(file, aside.resolve(root.relativize(file)));
    }
    DurableFiles.syncDirectory(root);
  }

  private static Path next(Path folder) {
    int number = 1;
    while (Files.exists(folder.resolve(Integer.toString(number)))) {
      number++;
    }
    return folder.resolve(Integer.toString(number));
  }
}
