package dev.primacy.postgres.config;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONNECTIONS_TAKEN;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_OVERRIDDEN;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RAISED_TO_START;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_SETTING;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.postgres.session.SuperuserSession;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds settings of a running server that are not as its configuration files say, for example
 * because they wait for a restart. Also finds lines in these files that are invalid, or that
 * override this host's configuration.
 */
public final class SettingsReview {

  private static final String ALTER_SYSTEM = "ALTER SYSTEM";

  // Reading this view also marks the settings that wait for a restart, even if nobody has reloaded
  // the files since they were changed. So it is read first.
  private static final String FILES =
      "select name, setting, sourcefile, sourceline, error from pg_file_settings order by seqno";
  // Only settings from the agent's own command line count. The command line of another tool is gone
  // at the next start.
  private static final String SERVER =
      """
      select name, current_setting(name), pending_restart, source = 'command line'
        and (select source from pg_settings where name = 'data_sync_retry') = 'command line',
        source <> 'configuration file' or setting is not distinct from boot_val
      from pg_settings where pending_restart or name in ('%s')
      """
          .formatted(String.join("', '", StandbyLimits.NAMES));

  private final SortedMap<String, String> configured;
  private final Path ownFile;
  private final List<ServerFinding> findings = new ArrayList<>();
  private final SortedMap<String, Long> limits = new TreeMap<>();
  // The last line about each setting, which is the one that counts.
  private final Map<String, Line> lines = new TreeMap<>();

  private SettingsReview(HostOwnedFiles host) {
    this.configured = host.buildSettings();
    this.ownFile = host.ownConfFile();
  }

  /** One line of a configuration file, as PostgreSQL reads it. */
  private record Line(String name, String value, String file, int number, Optional<String> error) {

    static Line read(ResultSet row) throws SQLException {
      return new Line(
          readText(row, 1).toLowerCase(Locale.ROOT),
          readText(row, 2),
          readText(row, 3),
          row.getInt(4),
          Optional.ofNullable(row.getString(5)));
    }

    private static String readText(ResultSet row, int column) throws SQLException {
      String value = row.getString(column);
      return value == null ? "" : value;
    }

    String formatLocation() {
      return file.endsWith("/postgresql.auto.conf") ? ALTER_SYSTEM : file + ":" + number;
    }
  }

  private record Running(
      String name, String value, boolean pending, boolean fromCommandLine, boolean isDefault) {}

  /** Reads everything with three short statements. */
  public static SettingsReview read(SuperuserSession session, HostOwnedFiles host)
      throws SQLException {
    SettingsReview review = new SettingsReview(host);
    List<Line> written = session.query(FILES, Line::read);
    written.forEach(line -> review.lines.put(line.name(), line));
    List<Running> running =
        session.query(
            SERVER,
            row ->
                new Running(
                    row.getString(1),
                    row.getString(2),
                    row.getBoolean(3),
                    row.getBoolean(4),
                    row.getBoolean(5)));
    running.forEach(review::compare);
    review.findOverridden();
    if (host.lacksConnectionReserve()) {
      review.findings.add(
          ServerFinding.newBuilder()
              .setKind(SERVER_FINDING_KIND_CONNECTIONS_TAKEN)
              .setName(ConnectionReserve.ROLE_SETTING)
              .setWarning(true)
              .build());
    }
    List<String> waiting = running.stream().filter(Running::pending).map(Running::name).toList();
    // A removed setting that waits for a restart has a row without a name, which only its error
    // names.
    written.stream()
        .filter(line -> !waiting.contains(line.name()))
        .filter(line -> !line.error().orElse("").endsWith("without restarting the server"))
        .forEach(review::findError);
    return review;
  }

  public List<ServerFinding> findings() {
    return List.copyOf(findings);
  }

  /** The values of the settings that must not be lower on a standby than on its primary. */
  public SortedMap<String, Long> limits() {
    return Collections.unmodifiableSortedMap(limits);
  }

  private void compare(Running setting) {
    if (StandbyLimits.NAMES.contains(setting.name())) {
      limits.put(setting.name(), Long.valueOf(setting.value()));
    }
    Line line = lines.get(setting.name());
    String written = line == null ? "" : line.value();
    if (setting.fromCommandLine()) {
      // The agent gives these settings on the command line only to raise them.
      if (StandbyLimits.NAMES.contains(setting.name()) && !written.equals(setting.value())) {
        boolean isMore =
            written.matches("\\d{1,18}")
                && Long.parseLong(written) > Long.parseLong(setting.value());
        addFinding(
            isMore ? SERVER_FINDING_KIND_RESTART_PENDING : SERVER_FINDING_KIND_RAISED_TO_START,
            setting,
            written,
            "");
      }
    } else if (setting.pending()
        // PostgreSQL clears pending_restart only while a line names the setting.
        && (line != null || !setting.isDefault())
        && !isOverridden(setting.name())
        && !setting.name().startsWith("recovery_target")) {
      addFinding(
          SERVER_FINDING_KIND_RESTART_PENDING,
          setting,
          written,
          line == null ? "" : line.formatLocation());
    }
  }

  private void addFinding(ServerFindingKind kind, Running setting, String wanted, String place) {
    findings.add(
        ServerFinding.newBuilder()
            .setKind(kind)
            .setName(setting.name())
            .setValue(setting.value())
            .setOther(wanted)
            .setCause(place)
            .build());
  }

  private void findOverridden() {
    configured.keySet().stream()
        .filter(this::isOverridden)
        .forEach(name -> {
          Line line = Objects.requireNonNull(lines.get(name));
          String wanted = configured.getOrDefault(name, "");
          // The agent itself writes this one into postgresql.auto.conf at each start.
          boolean waits = name.equals("full_page_writes");
          findings.add(
              ServerFinding.newBuilder()
                  .setKind(
                      waits ? SERVER_FINDING_KIND_RESTART_PENDING : SERVER_FINDING_KIND_OVERRIDDEN)
                  .setName(name)
                  .setValue(line.value())
                  .setOther(wanted)
                  .setCause(line.formatLocation())
                  .build());
        });
  }

  private boolean isOverridden(String name) {
    Line line = lines.get(name);
    String wanted = configured.get(name);
    return line != null && wanted != null && !isOwn(line) && !line.value().equals(wanted);
  }

  private boolean isOwn(Line line) {
    return line.file().endsWith("/" + ownFile.getFileName());
  }

  private void findError(Line line) {
    line.error()
        .ifPresent(error ->
            findings.add(
                ServerFinding.newBuilder()
                    .setKind(SERVER_FINDING_KIND_UNREADABLE_SETTING)
                    .setName(line.name())
                    .setOther(line.value())
                    .setCause(line.formatLocation() + ": " + error)
                    .build()));
  }
}
