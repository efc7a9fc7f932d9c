package dev.primacy.postgres.config;

import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * The default number of reserved connections. The agents and {@code pg_rewind} use them, so the DBA
 * keeps PostgreSQL's three.
 */
record ConnectionReserve(LocalServerSettings config, ConfigurationFiles files) {
  private static final String SUPERUSER_SETTING = "superuser_reserved_connections";
  static final String ROLE_SETTING = "reserved_connections";
  private static final int FIRST_WITH_RESERVE_FOR_ROLES = 16;
  // With a lower max_connections, no reserve is set: it would take too large a share of the
  // connections.
  private static final int MIN_CONNECTIONS = 50;

  /** Returns no setting if the operator has chosen a reserve. */
  Map<String, String> buildDefault() {
    int connections = readNumber("max_connections", 100);
    if (connections < MIN_CONNECTIONS) {
      return Map.of();
    }
    int version = findMajorVersion().orElse(FIRST_WITH_RESERVE_FOR_ROLES);
    Map<String, String> reserve =
        version >= FIRST_WITH_RESERVE_FOR_ROLES
            ? Map.of(ROLE_SETTING, "15")
            : Map.of(SUPERUSER_SETTING, "13");
    return reserve.keySet().stream().anyMatch(name -> files.findOperatorValue(name).isPresent())
            || readNumber(SUPERUSER_SETTING, 0) > connections / 2
        ? Map.of()
        : reserve;
  }

  private int readNumber(String name, int otherwise) {
    return files
        .findOperatorValue(name)
        .map(value -> value.matches("\\d{1,9}") ? Integer.parseInt(value) : 0)
        .orElse(otherwise);
  }

  private Optional<Integer> findMajorVersion() {
    try {
      return Optional.of(config.directory().readMajorVersion());
    } catch (IOException | NumberFormatException e) {
      return InstalledVersion.findMajor(config.binDir()); // this node has no usable data
    }
  }
}
