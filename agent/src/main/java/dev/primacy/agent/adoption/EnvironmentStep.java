package dev.primacy.agent.adoption;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.partitioningBy;

import dev.primacy.os.ChildEnvironment;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Names the environment variables that the running server loses when the agent first starts it. A
 * value may be a secret, so none is shown.
 */
final class EnvironmentStep {

  private static final int MAX_NAMES = 40;
  // A login, systemd, pg_ctl or a failover manager sets these for its own purposes.
  private static final Pattern INCIDENTAL =
      Pattern.compile(
          "_|(OLD)?PWD|SHLVL|SHELL|HOME|USER|LOGNAME|MAIL|TERM|HOSTNAME|LS_COLORS|INVOCATION_ID"
              + "|JOURNAL_STREAM|NOTIFY_SOCKET|PIDFILE|MAINPID|(RUNTIME|STATE)_DIRECTORY"
              + "|(SUDO|SSH|XDG|DBUS|SYSTEMD|WATCHDOG|MEMORY_PRESSURE|PATRONI|PRIMACY|PG_OOM_ADJUST)_.*"
              + "|PGDATA|PGLOCALEDIR|PGSYSCONFDIR|PG_GRANDPARENT_PID");

  private EnvironmentStep() {}

  static void addToPlan(Path data, AdoptionPlan plan) throws IOException {
    Map<String, String> next = new HashMap<>(System.getenv());
    ChildEnvironment.prepareForData(next, data);
    Postmaster.of(data).filter(Postmaster::isAlive).stream()
        .flatMap(server -> RunningProcesses.readEnvironment(server.pid()).stream())
        .map(entry -> entry.split("=", 2))
        .filter(entry -> entry.length == 2 && !entry[1].equals(next.get(entry[0])))
        .map(entry -> entry[0])
        .filter(name -> name.matches("\\w{1,100}") && !INCIDENTAL.matcher(name).matches())
        .sorted()
        .limit(MAX_NAMES)
        .collect(partitioningBy(ChildEnvironment::changesReplication, joining(", ")))
        .forEach((isWithheld, names) -> {
          if (!names.isEmpty()) {
            plan.addNote(
                "PostgreSQL runs with the variables %s, which %s"
                    .formatted(names, describeLoss(isWithheld)));
          }
        });
  }

  private static String describeLoss(boolean isWithheld) {
    return isWithheld
        ? "the agent never passes on, because they would also apply to replication; before PostgreSQL restarts, set them in the commands or connection strings that need them"
        : "the agent lacks or has with other values; before PostgreSQL restarts, add those that it needs with systemctl edit primacy-agent, and restart the agent";
  }
}
