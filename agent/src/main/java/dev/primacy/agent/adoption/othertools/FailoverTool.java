package dev.primacy.agent.adoption.othertools;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The failover tools that have one process for each server, and how each names its data directory.
 */
enum FailoverTool {
  PATRONI(
      "Patroni",
      "patroni(\\.py)?",
      "patroni.dynamic.json",
      "run patronictl pause --wait, and then stop and disable Patroni on all hosts; without the pause, Patroni stops PostgreSQL too"),
  REPMGR(
      "repmgrd",
      "repmgrd",
      "PG_VERSION",
      "run repmgr service pause, and then stop and disable repmgrd on all hosts"),
  AUTO_FAILOVER(
      "pg_autoctl",
      "pg_autoctl",
      "postgresql-auto-failover.conf",
      "stop its monitor, and then stop and disable pg_autoctl on all hosts; that stops PostgreSQL too, so start it again with pg_ctl"),
  STOLON(
      "stolon",
      "stolon-keeper",
      "../keeperstate",
      "stop its sentinels, and then stop and disable stolon-keeper on all hosts; that stops PostgreSQL too, so start it again with pg_ctl");

  final String title;

  /** A file that a data directory has if this tool has ever managed it. */
  final String trace;

  final String remedy;
  private final Pattern program;

  FailoverTool(String title, String program, String trace, String remedy) {
    this.title = title;
    this.program = Pattern.compile(program);
    this.trace = trace;
    this.remedy = remedy;
  }

  /** Returns the tool that the invocation starts as a daemon. */
  static Optional<FailoverTool> of(Invocation started) {
    return Stream.of(values())
        .filter(tool -> tool.program.matcher(started.programName()).matches())
        .filter(_ ->
            started.words().stream()
                .noneMatch(word -> word.matches("--(help|version|validate-config|generate.*)")))
        .filter(tool ->
            tool != AUTO_FAILOVER
                || started.words().contains("run")
                || started.words().contains("--run"))
        .findFirst();
  }

  /** Empty if the agent cannot find out. */
  Optional<Path> findDataDirectory(Invocation started) {
    Optional<String> path =
        switch (this) {
          case PATRONI ->
              started
                  .findEnvironmentVariable("PATRONI_POSTGRESQL_DATA_DIR")
                  .or(() -> PatroniSettings.readValue(started, "postgresql", "data_dir"));
          case REPMGR ->
              ForeignFiles.findLastMatch(
                  "(?m)^\\s*data_directory\\s*=?\\s*'?([^'#\\n]+)",
                  ForeignFiles.readText(
                      started.resolvePath(
                          started.findOption("-f|--config-file").orElse("/etc/repmgr.conf"))));
          case AUTO_FAILOVER ->
              started.findOption("-D|--pgdata").or(() -> started.findEnvironmentVariable("PGDATA"));
          case STOLON ->
              started
                  .findOption("--data-dir")
                  .or(() -> started.findEnvironmentVariable("STKEEPER_DATA_DIR"))
                  .map(directory -> directory + "/postgres");
        };
    return path.map(started::resolvePath);
  }
}
