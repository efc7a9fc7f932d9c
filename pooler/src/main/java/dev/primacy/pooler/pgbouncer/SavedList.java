package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Unfinished work, which a state file passes to the next adapter if this one is killed. */
final class SavedList {

  private static final Logger LOGGER = LoggerFactory.getLogger(SavedList.class);

  private final Path file;
  private final Set<String> items = new LinkedHashSet<>();

  SavedList(Path file) throws IOException {
    this.file = file;
    DurableFiles.read(file).orElse("").lines().forEach(items::add);
  }

  /** Must be called before the change that leaves this work. */
  void addAll(List<String> more) {
    try {
      if (items.addAll(more)) {
        DurableFiles.writeWithoutSync(
            file, String.join("\n", items)); // a reboot undoes all changes
      }
    } catch (IOException e) {
      LOGGER.warn(
          "cannot write {}: {}; if the pooler adapter is killed now, databases may stay paused or disabled",
          file,
          FailureText.describe(e));
    }
  }

  List<String> list() {
    return List.copyOf(items);
  }

  void clear() throws IOException {
    if (!items.isEmpty()) {
      items.clear();
      Files.deleteIfExists(file);
    }
  }
}
