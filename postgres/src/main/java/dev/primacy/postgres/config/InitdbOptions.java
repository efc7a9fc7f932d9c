package dev.primacy.postgres.config;

import static dev.primacy.core.config.ConfigurationKeys.INITDB_DATA_CHECKSUMS;
import static dev.primacy.core.config.ConfigurationKeys.INITDB_ENCODING;
import static dev.primacy.core.config.ConfigurationKeys.INITDB_LOCALE;

import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The options with which a cluster's database is created, and the settings that follow from them.
 */
public final class InitdbOptions {

  private static final String CHECKSUMS = "data_checksums";
  private static final String SEGMENT = "wal_segsize";
  private static final int FIRST_WITH_CHECKSUMS_BY_DEFAULT = 18;

  private final LocalServerSettings config;
  private final SortedMap<String, String> options =
      new TreeMap<>(
          Map.of(
              "encoding", INITDB_ENCODING.defaultValue(), "locale", INITDB_LOCALE.defaultValue()));

  public InitdbOptions(LocalServerSettings config) {
    this.config = config;
    options.put("lc_messages", "C"); // the agent reads the server's messages
    options.putAll(config.cluster().postgres().initdb());
    options.computeIfPresent(SEGMENT, (_, size) -> size.replace("MB", "").replace("1GB", "1024"));
  }

  /** Returns the command that creates the database in this directory. More options may be added. */
  public List<String> buildCommand(Path directory) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(config.binaryPath("initdb").toString());
    options.forEach((name, value) -> {
      if (!name.equals(CHECKSUMS)) {
        command.add("--" + name.replace('_', '-') + "=" + value);
      }
    });
    if (hasChecksums()) {
      command.add("--data-checksums");
    } else if (InstalledVersion.readMajor(config) >= FIRST_WITH_CHECKSUMS_BY_DEFAULT) {
      command.add("--no-data-checksums");
    }
    command.addAll(
        List.of(
            "--pgdata=" + directory,
            "--username=" + config.admin().user(),
            "--auth-local=peer",
            "--auth-host=scram-sha-256"));
    return command;
  }

  boolean hasChecksums() {
    return Boolean.parseBoolean(
        options.getOrDefault(CHECKSUMS, INITDB_DATA_CHECKSUMS.defaultValue()));
  }

  /**
   * Returns the sizes that {@code initdb} chooses. A {@code postgresql.conf} outside the data
   * directory lacks them, and the server would not start.
   */
  Map<String, String> computeWalSizes() {
    String size = options.getOrDefault(SEGMENT, "");
    if (!size.matches("\\d{1,4}")) {
      return Map.of();
    }
    int megabytes = Integer.parseInt(size);
    return Map.of("min_wal_size", 5 * megabytes + "MB", "max_wal_size", 64 * megabytes + "MB");
  }
}
