package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.WallClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads which logins to and by PgBouncer have succeeded, from the connections that are open. */
final class PgBouncerLogins implements AutoCloseable {

  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(3);
  private static final int ZONE_STEP_SECONDS = 15 * 60;
  private static final int TIME_LENGTH = "2000-01-01 00:00:00".length();

  /** One open connection. Its time is rounded down to a second. */
  record Login(String role, String database, Instant time) {
    boolean isSince(Instant start) {
      return !time.isBefore(start.truncatedTo(ChronoUnit.SECONDS));
    }
  }

  private final Path socket;
  // It stays open until close(), because PgBouncer logs each login.
  private @Nullable PgBouncerConsole console;

  PgBouncerLogins(Path socket) {
    this.socket = socket;
  }

  List<Login> list() throws IOException {
    PgBouncerConsole open =
        console == null ? PgBouncerConsole.open(socket, COMMAND_TIMEOUT) : console;
    console = open;
    List<Map<String, String>> rows = new ArrayList<>(open.run("SHOW CLIENTS"));
    ZoneOffset zone = guessZone(rows);
    rows.addAll(open.run("SHOW SERVERS"));
    return rows.stream()
        .filter(row -> !"new".equals(row.get("state")))
        .flatMap(row ->
            parseTime(row, "connect_time").stream()
                .map(time ->
                    new Login(
                        row.getOrDefault("user", ""),
                        row.getOrDefault("database", ""),
                        time.toInstant(zone))))
        .toList();
  }

  /** PgBouncer shows times in its own zone. The newest request is this console's, so it is now. */
  private static ZoneOffset guessZone(List<Map<String, String>> clients) throws IOException {
    LocalDateTime now =
        clients.stream()
            .flatMap(row -> parseTime(row, "request_time").stream())
            .max(Comparator.naturalOrder())
            .orElseThrow(() -> new IOException("PgBouncer shows no time"));
    double ahead = Duration.between(WallClock.now(), now.toInstant(ZoneOffset.UTC)).toSeconds();
    return ZoneOffset.ofTotalSeconds(
        Math.toIntExact(Math.round(ahead / ZONE_STEP_SECONDS) * ZONE_STEP_SECONDS));
  }

  private static Optional<LocalDateTime> parseTime(Map<String, String> row, String column) {
    return Optional.ofNullable(row.get(column))
        .filter(text -> text.length() >= TIME_LENGTH)
        .map(text -> LocalDateTime.parse(text.substring(0, TIME_LENGTH).replace(' ', 'T')));
  }

  @Override
  public void close() {
    if (console != null) {
      console.close();
      console = null;
    }
  }
}
