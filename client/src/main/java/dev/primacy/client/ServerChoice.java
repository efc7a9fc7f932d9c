package dev.primacy.client;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Which servers of a cluster an application accepts. If it accepts both kinds, standbys come first.
 *
 * @param maxLagBytes negative for no limit
 */
record ServerChoice(boolean primary, boolean standbys, long maxLagBytes) {
  static final ServerChoice PRIMARY = new ServerChoice(true, false, -1);

  // Managers send the lag every second.
  private static final Duration MAX_LAG_AGE = Duration.ofSeconds(5);

  static ServerChoice of(String targetServerType, long maxLagBytes) throws SQLException {
    return switch (targetServerType) {
      case "primary" -> PRIMARY;
      case "secondary" -> new ServerChoice(false, true, maxLagBytes);
      case "preferSecondary" -> new ServerChoice(true, true, maxLagBytes);
      default ->
          throw new SQLException(
              "targetServerType is '%s'; set it to primary, secondary or preferSecondary"
                  .formatted(targetServerType),
              "22023");
    };
  }

  /** Returns {@code host:port} of each acceptable server, in the order in which to try them. */
  List<String> listAddresses(KnownTopology known) {
    List<String> addresses = new ArrayList<>();
    for (Topology.Node node : known.topology().readableStandbys()) {
      if (standbys && isWithinLag(node, known)) {
        addresses.add(node.address());
      }
    }
    Collections.shuffle(addresses);
    known
        .topology()
        .primary()
        .filter(node -> primary && node.certain())
        .ifPresent(node -> addresses.add(node.address()));
    return addresses;
  }

  private boolean isWithinLag(Topology.Node node, KnownTopology known) {
    return maxLagBytes < 0
        || (known.isYoungerThan(MAX_LAG_AGE)
            && node.lagBytes().stream().anyMatch(lag -> lag <= maxLagBytes));
  }

  @Override
  public String toString() {
    String standby =
        maxLagBytes < 0 ? "standby" : "standby with a lag of at most " + maxLagBytes + " bytes";
    return standbys ? standby + (primary ? " or primary" : "") : "primary";
  }
}
