package dev.primacy.pooler;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The databases behind {@code *} that the adapter has to resume. PgBouncer hides such a database
 * while it has no connection, but keeps it paused. A state file passes them to the next adapter.
 */
final class PausedDatabases {

  private static final Logger LOGGER = LoggerFactory.getLogger(PausedDatabases.class);

  private final Path file;
  private final Set<String> names = new TreeSet<>();

  PausedDatabases(Path file) throws IOException {
    this.file = file;
    DurableFiles.read(file).orElse("").lines().forEach(names::add);
  }

  /** Must be called before the pause. */
  void addAll(List<String> more) {
    try {
      if (names.addAll(more)) {
        DurableFiles.writeWithoutSync(file, String.join("\n", names)); // a reboot ends all pauses
      }
    } catch (IOException e) {
      LOGGER.warn(
          "cannot write {}: {}; if the pooler adapter is killed now, databases may stay paused",
          file,
          FailureText.describe(e));
    }
  }

  List<String> list() {
    return List.copyOf(names);
  }

  void clear() throws IOException {
    if (!names.isEmpty()) {
      names.clear();
      Files.deleteIfExists(file);
    }
  }
}
