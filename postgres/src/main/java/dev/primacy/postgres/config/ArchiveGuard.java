package dev.primacy.postgres.config;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Keeps a restored backup from writing into the cluster's archive. {@code primacy.conf} gets
 * settings with which archiving fails, and includes the real ones from {@code pg_replslot}. Backups
 * omit the contents of that directory, and PostgreSQL ignores a plain file there.
 *
 * <p>The copy keeps its WAL, which {@code archive_mode = off} would not do. So an adoption leaves
 * no hole in the archive, and needs no restart.
 */
public final class ArchiveGuard {

  /** Matches an {@code archive_command} that stores nothing, in SQL and in Java. */
  public static final String PLACEHOLDER_COMMAND = "^ *(((/usr)?/bin/)?true|:|exit 0|cd [.])? *$";

  // With this name, its lines count as those of primacy.conf in pg_file_settings.
  private static final String FILE = AgentFile.ARCHIVE_SETTINGS.path();

  private static final String COMMAND = "archive_command";
  private static final String LIBRARY = "archive_library";
  private static final String REFUSAL =
      "This restored copy does not archive, because later restores of its cluster would follow it."
          + " Set archive_mode = off, or make it the primary of a cluster with: primacy adopt";
  private static final String INCLUDE_LINES =
      "# Backups omit this file, so a restored copy does not archive. To give a copy its own archive,\n"
          + "# replace archive_command and archive_library above.\n"
          + "include_if_exists = "
          + AutoConf.quote(FILE)
          + "\n";

  private final SortedMap<String, String> ofCopy = new TreeMap<>();
  private final SortedMap<String, String> ofNode = new TreeMap<>();

  /**
   * The operator's own values are never repeated in Primacy's files. There they would hide an edit
   * of the original for as long as the agent is paused or down.
   */
  ArchiveGuard(LocalServerSettings config, ConfigurationFiles files) {
    Map<String, String> parameters = config.parameters();
    Map<String, String> ofOperator = files.readOperatorSettings();
    ofOperator.keySet().removeIf(name -> parameters.containsKey(name) && !files.isOverride(name));
    if (!ofOperator.getOrDefault(LIBRARY, "").isEmpty()) {
      return;
    }

    if (storesFiles(parameters)) {
      ofCopy.put(COMMAND, "echo \"%s\" >&2; exit 1".formatted(REFUSAL));
      ofNode.put(COMMAND, parameters.getOrDefault(COMMAND, ""));
    }
    // The archiver runs no command while a library is set, whichever file has that command.
    String library = parameters.getOrDefault(LIBRARY, "");
    if (!library.isEmpty() || storesFiles(ofOperator)) {
      ofCopy.put(LIBRARY, REFUSAL);
      ofNode.put(LIBRARY, library);
    }
  }

  private static boolean storesFiles(Map<String, String> settings) {
    return !settings.getOrDefault(COMMAND, "").matches(PLACEHOLDER_COMMAND);
  }

  /**
   * Writes {@code primacy.conf} and the file that it includes. The order lets the server archive at
   * every moment.
   *
   * @param head the lines before the settings
   * @param tail the lines after them
   * @return whether a file has changed
   */
  boolean write(Path dataDir, String head, Map<String, String> settings, String tail)
      throws IOException {
    Path main = AgentFile.SETTINGS.pathIn(dataDir);
    Path included = AgentFile.ARCHIVE_SETTINGS.pathIn(dataDir);
    SortedMap<String, String> all = new TreeMap<>(settings);
    all.putAll(ofCopy);
    String text = head + HostOwnedFiles.formatSettings(all);

    if (ofNode.isEmpty()) {
      boolean hasChanged = DurableFiles.writeIfChanged(main, text + tail);
      DurableFiles.delete(included);
      return hasChanged;
    }

    DurableFiles.createPrivateDirectories(DurableFiles.parentOf(included));
    boolean hasChanged =
        DurableFiles.writeIfChanged(included, HostOwnedFiles.formatSettings(ofNode));
    return DurableFiles.writeIfChanged(main, text + INCLUDE_LINES + tail) || hasChanged;
  }

  /**
   * Puts the real settings into {@code primacy.conf}, for a server that leaves Primacy. A restored
   * copy has none, and stays as it is.
   */
  public static void remove(LocalServerSettings config) throws IOException {
    Optional<String> included = DurableFiles.read(AgentFile.ARCHIVE_SETTINGS.pathIn(config));
    if (included.isEmpty()) {
      return;
    }

    Path main = AgentFile.SETTINGS.pathIn(config);
    SortedMap<String, String> real = AutoConf.parse(included.get()).settings();
    if (real.isEmpty() || included.get().contains("\0")) {
      throw new IOException(
          AgentFile.ARCHIVE_SETTINGS.pathIn(config)
              + " is damaged; delete it, and set archive_command in primacy.conf");
    }
    AutoConf others =
        AutoConf.parse(DurableFiles.read(main).orElse("").replace(INCLUDE_LINES, ""))
            .without(real.keySet());
    if (!config.parameters().containsKey(LIBRARY)) {
      real.remove(LIBRARY, ""); // it would hide a library in postgresql.conf
    }

    DurableFiles.write(main, others.with(real).format());
    DurableFiles.delete(AgentFile.ARCHIVE_SETTINGS.pathIn(config));
  }
}
