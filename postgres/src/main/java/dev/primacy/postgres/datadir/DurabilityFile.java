package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A second copy of the settings that protect commits, which {@code primacy.conf} includes.
 * PostgreSQL falls back on it when {@code ALTER SYSTEM RESET} removes them from {@code
 * postgresql.auto.conf}. Write it before that file, so that a reset never brings an older rule
 * back.
 *
 * <p>It does not name a standby's upstream. A standby that loses its upstream acknowledges nothing,
 * but one that gets a former upstream back would break a fence.
 */
public record DurabilityFile(DataDirectory directory) {

  /** The line of {@code primacy.conf} that puts this file into force. */
  public static final String INCLUDE_LINE =
      "include_if_exists = " + AutoConf.quote(AgentFile.DURABILITY.path()) + "\n";

  private static final Set<String> NAMES =
      Set.of(
          "synchronous_standby_names",
          "synchronized_standby_slots",
          "synchronous_commit",
          "fsync",
          "full_page_writes",
          "restart_after_crash");

  public Path path() {
    return AgentFile.DURABILITY.pathIn(directory.path());
  }

  public AutoConf read() throws IOException {
    return AutoConf.parse(DurableFiles.read(path()).orElse(""));
  }

  /** Returns those of the settings that belong into this file, and that it does not have. */
  public Map<String, String> findMissing(Map<String, String> wanted) throws IOException {
    Map<String, String> missing = new TreeMap<>(wanted);
    missing.keySet().retainAll(NAMES);
    read().settings().forEach(missing::remove);
    return missing;
  }

  /** Saves those of the settings that belong into this file. */
  public void write(Map<String, String> wanted) throws IOException {
    Map<String, String> missing = findMissing(wanted);
    if (!missing.isEmpty()) {
      DurableFiles.write(path(), read().with(missing).format());
    }
  }

  /** Deletes this file, and the line that includes it. */
  public void delete() throws IOException {
    DurableFiles.delete(path());
    Path including = AgentFile.SETTINGS.pathIn(directory.path());
    String text = DurableFiles.read(including).orElse("");
    if (text.contains(INCLUDE_LINE)) {
      DurableFiles.write(including, text.replace(INCLUDE_LINE, ""));
    }
  }
}
