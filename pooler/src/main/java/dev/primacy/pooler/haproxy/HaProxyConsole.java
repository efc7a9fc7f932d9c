package dev.primacy.pooler.haproxy;

import dev.primacy.core.id.Address;
import dev.primacy.pooler.ControlSocket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** HAProxy's runtime API. Each command has a connection of its own, so it follows a reload. */
final class HaProxyConsole {

  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  /** A row of {@code show stat}. HAProxy never moves its columns. */
  record Row(List<String> columns) {

    private static final int ADDRESS = 73;

    String section() {
      return columns.get(0);
    }

    String name() {
      return columns.get(1);
    }

    int connections() {
      return columns.get(4).matches("[0-9]{1,9}") ? Integer.parseInt(columns.get(4)) : 0;
    }

    String status() {
      return columns.get(17);
    }

    boolean hasNoWeight() {
      return columns.get(18).equals("0");
    }

    boolean isFrontend() {
      return columns.get(32).equals("0");
    }

    boolean isServer() {
      return columns.get(32).equals("2");
    }

    /** HAProxy shows its ports only with {@code option socket-stats}. */
    Optional<Address> findBoundAddress() {
      return columns.get(32).equals("3") ? Address.parse(address()) : Optional.empty();
    }

    /** HAProxy puts a star before the result while a check is running. */
    String lastCheck() {
      return columns.get(36).replace("* ", "");
    }

    boolean hasPassedCheck() {
      return lastCheck().matches("L7OKC?");
    }

    /** A server that the adapter has set down shows its last result until the next check. */
    boolean isWriter() {
      return isServer() && hasPassedCheck() && status().startsWith("UP");
    }

    /** Whether it got a connection in the last two seconds. */
    boolean hasRecentConnection() {
      return columns.get(55).matches("[01]");
    }

    String address() {
      return columns.get(ADDRESS);
    }
  }

  private final Path socket;

  HaProxyConsole(Path socket) {
    this.socket = socket;
  }

  /** Returns the rows of one section; none if HAProxy has no such section. */
  List<Row> listRows(String section) throws IOException {
    return query("show stat %s -1 -1".formatted(section))
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(line -> List.of(line.split(",", -1)))
        .filter(columns -> columns.size() > Row.ADDRESS)
        .map(Row::new)
        .toList();
  }

  void execute(String command) throws IOException {
    String complaint = query(command).strip();
    if (!complaint.isEmpty()) {
      throw new IOException(
          "HAProxy refuses '%s': %s; its socket needs `level admin`".formatted(command, complaint));
    }
  }

  String query(String command) throws IOException {
    try (ControlSocket control = ControlSocket.open(socket, TIMEOUT)) {
      control.send((command + "\n").getBytes(StandardCharsets.UTF_8));
      return new String(control.in().readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8);
    }
  }
}
