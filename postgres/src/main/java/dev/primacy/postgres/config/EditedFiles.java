package dev.primacy.postgres.config;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The configuration files in this host's data directory, which people may have edited. They are
 * read before the directory is replaced by a copy of another node's, and take the place of that
 * node's files. Each is empty if there is none, for example on a new node.
 */
public record EditedFiles(
    Optional<String> configFile, Optional<String> hbaFile, Optional<String> autoConf) {

  public static final EditedFiles NONE =
      new EditedFiles(Optional.empty(), Optional.empty(), Optional.empty());

  /** Reads the files from a {@link HostFileBackup}. */
  static EditedFiles of(LocalServerSettings config, Path backup) throws IOException {
    return new EditedFiles(
        readIfInsideDataDirectory(config, backup, config.configFile()),
        readIfInsideDataDirectory(config, backup, config.hbaFile()),
        readIfInsideDataDirectory(config, backup, config.directory().autoConfFile()));
  }

  /** A file outside the data directory is not replaced, so it need not be kept. */
  private static Optional<String> readIfInsideDataDirectory(
      LocalServerSettings config, Path backup, Path file) throws IOException {
    return file.startsWith(config.dataDir())
        ? DurableFiles.read(backup.resolve(config.dataDir().relativize(file)))
        : Optional.empty();
  }

  /**
   * Returns the settings that were made here with {@code ALTER SYSTEM}. Those of another node are
   * not for this host.
   */
  public AutoConf readAlterSystemSettings() {
    return AutoConf.parse(autoConf.orElse(""));
  }
}
