package dev.primacy.agent.adoption;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds mistakes and edits in the server's files. Primacy's first reload would fail, or bring them
 * in.
 */
record UnloadedEdits(ExistingServer server, AdoptionPlan plan) {
  private static final String RELOAD = "undo that edit, or load it: select pg_reload_conf()";

  /**
   * @param own what an interrupted adoption may have written without a reload
   */
  void check(Map<String, String> own) throws SQLException, IOException {
    Instant loadedAt =
        Instant.ofEpochMilli(
            server.queryLong(
                "select ceil(extract(epoch from pg_conf_load_time()) * 1000)::bigint"));
    if (checkErrors()) {
      for (ExistingSettings.Loaded setting : server.settings().loaded.values()) {
        check(setting, own, loadedAt);
      }
    }
    server.settings().lines.stream()
        .map(ExistingSettings.Line::file)
        .distinct()
        .filter(file -> isNewer(file, loadedAt))
        .forEach(file ->
            plan.addNote(
                file
                    + " was changed since the last reload, and primacy adopt will reload that file"));
    for (String error :
        server.queryStrings(
            "select format('line %s: %s', line_number, error) from pg_hba_file_rules where error is not null")) {
      plan.addObstacle(
          "%s has a mistake in %s".formatted(server.config().hbaFile(), error),
          "correct or remove that line, and run: select pg_reload_conf()");
    }
    for (String name : List.of("hba_file", "ident_file")) {
      String file = server.settings().getValue(name);
      if (isNewer(file, loadedAt)
          && !DurableFiles.read(Path.of(file)).orElse("").contains("# BEGIN: Primacy")) {
        plan.addObstacle(
            file
                + " was changed since the last reload, so the reload by primacy adopt might change who can log in",
            RELOAD);
      }
    }
  }

  private boolean checkErrors() {
    boolean good = true;
    for (ExistingSettings.Line line : server.settings().lines) {
      ExistingSettings.Loaded setting = server.settings().loaded.get(line.name());
      if (!line.error().isEmpty()
          && !line.error().endsWith("without restarting the server")
          && (setting == null || !setting.pending())) {
        plan.addObstacle(
            "PostgreSQL cannot use %s: %s%s"
                .formatted(
                    line.formatLocation(),
                    line.name().isEmpty() ? "" : line.name() + ": ",
                    line.error()),
            "correct or remove that line");
        good = false;
      }
    }
    return good;
  }

  private void check(ExistingSettings.Loaded setting, Map<String, String> own, Instant loadedAt) {
    ExistingSettings all = server.settings();
    String name = setting.name();
    Optional<ExistingSettings.Line> line = all.findEffectiveLine(name);
    String next = line.map(ExistingSettings.Line::value).orElse(setting.byDefault());
    String file = line.map(ExistingSettings.Line::file).orElse(setting.file());
    if (all.commandLine.containsKey(name)
        || setting.isHidden()
        || file.endsWith("/" + AgentFile.SETTINGS.path())
        || setting.file().endsWith("/" + AgentFile.SETTINGS.path())
        || next.equals(own.get(name))
        || (server.isPrimary() && ReplicationSettings.isRecoverySetting(name))) {
      return;
    }
    if (setting.pending()) {
      plan.addChangeAfterRestart(
          "%s already changes %s".formatted(file, all.describeChange(name, next)));
    } else if (!setting.needsRestart()
        && (isNewer(file, loadedAt)
            || !line.map(ExistingSettings.Line::file).orElse("").equals(setting.file()))
        && !all.hasValue(name, next)
        && !isRespelled(setting.value(), next)) {
      plan.addObstacle(
          "%s changes %s, which the server has not loaded yet"
              .formatted(file, all.describeChange(name, next)),
          RELOAD);
    }
  }

  /**
   * Whether the shown value is only another spelling of the written value. PostgreSQL respells some
   * values, and shows wal_compression = on as the name of a compression method.
   */
  private static boolean isRespelled(String shown, String written) {
    return shown.equalsIgnoreCase(written)
        || shown.equals("pg_catalog." + written)
        || (shown.matches("pglz|lz4|zstd") && written.matches("on|true|yes|1"));
  }

  private static boolean isNewer(String file, Instant than) {
    // A default has no file, and Java takes an empty name for the working directory.
    return !file.isEmpty() && new File(file).lastModified() > than.toEpochMilli();
  }
}
