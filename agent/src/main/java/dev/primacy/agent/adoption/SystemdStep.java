package dev.primacy.agent.adoption;

import dev.primacy.agent.server.systemd.FormerUnits;
import dev.primacy.agent.server.systemd.SystemdUnit;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.config.DebianCluster;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Keeps systemd from starting the server beside the agent. After a failover, a boot or {@code
 * Restart=} could otherwise start the old primary, also in the middle of its rewind.
 */
final class SystemdStep {

  private static final Duration SYSTEMD_TIMEOUT = Duration.ofSeconds(15);
  // This file of the package contains the path USUAL_STATE, which addDropIn replaces if needed.
  private static final String DROP_IN = "/usr/share/primacy/former-unit.conf";
  private static final Path USUAL_STATE = Path.of("/var/lib/primacy/agent");

  private SystemdStep() {}

  static void addToPlan(LocalServerSettings config, AdoptionPlan plan) throws IOException {
    FormerUnits former = new FormerUnits(config);
    SortedSet<String> units = new TreeSet<>();
    for (DebianCluster cluster : DebianCluster.of(config.dataDir())) {
      units.add(cluster.unitName());
      disable(cluster, plan);
    }
    Optional<Integer> pid =
        Postmaster.of(config.dataDir()).filter(Postmaster::isAlive).map(Postmaster::pid);
    String home = pid.flatMap(SystemdUnit::findUnitOfProcess).orElse("");
    List<SystemdUnit> services = findCandidateUnits(home, plan);
    for (SystemdUnit unit : services) {
      boolean startsThisServer =
          pid.filter(unit::hasMainProcess).isPresent()
              || (unit.startsPostgres()
                  && (unit.name().equals(home) || mentionsServerFiles(config, unit)));
      if (startsThisServer && units.add(unit.name()) && !unit.hasConditionOn(former.file())) {
        plan.addObstacle(
            unit.name() + " could start PostgreSQL beside the agent, also after a failover",
            "run this as root, which restarts nothing: " + addDropIn(config, unit));
      }
    }
    if (!former.readNames().containsAll(units)) {
      plan.addChange(
          "start PostgreSQL in place of %s from now on, also at a boot"
              .formatted(String.join(" and ", units)),
          () -> former.remember(units));
    }
    if (units.contains(home)) {
      plan.addChangeAfterRestart(
          "PostgreSQL leaves "
              + home
              + "; until then, a stop of that unit or an upgrade of PostgreSQL's package stops PostgreSQL without a switchover");
    } else if (isStoppedWithUnit(home, services)) {
      plan.addNote(
          "PostgreSQL was started from "
              + home
              + ", and stops when that unit stops; make sure that no script or supervisor starts PostgreSQL again");
    }
  }

  /**
   * Asks systemd only about the units that may start the server. A query for all units would take
   * seconds on a busy host.
   */
  private static List<SystemdUnit> findCandidateUnits(String home, AdoptionPlan plan) {
    SortedSet<String> names = new TreeSet<>(SystemdUnit.listEnabledNames());
    names.add("postgres*.service");
    if (home.endsWith(".service")) {
      names.add(home);
    }
    try {
      return SystemdUnit.query(names, SYSTEMD_TIMEOUT);
    } catch (IOException e) {
      plan.addObstacle(
          "the agent cannot ask systemd which units start PostgreSQL: " + FailureText.describe(e),
          "try again; systemctl status must work for the agent's user, which needs the package dbus");
      return List.of();
    }
  }

  private static void disable(DebianCluster cluster, AdoptionPlan plan) throws IOException {
    Path file = cluster.startConfFile();
    if (cluster.isDisabled()) {
      return;
    }
    if (Files.isWritable(cluster.directory())) {
      plan.addChange("write disabled into " + file + ", until a release", cluster::disable);
    } else {
      plan.addObstacle(
          "the agent cannot replace " + file + ", so Debian could start PostgreSQL beside it",
          "run as root: chown %s %s"
              .formatted(System.getProperty("user.name"), cluster.directory()));
    }
  }

  private static boolean mentionsServerFiles(LocalServerSettings config, SystemdUnit unit) {
    return unit.mentionsPath(config.dataDir())
        || unit.mentionsPath(config.configFile())
        || unit.mentionsPath(DurableFiles.parentOf(config.configFile()));
  }

  /**
   * Whether the server stops together with {@code home}, the unit in which it was started. That may
   * be the unit of SSH or of cron, so it must not get the drop-in's start condition.
   */
  private static boolean isStoppedWithUnit(String home, List<SystemdUnit> services) {
    boolean isOwn =
        SystemdUnit.findUnitOfProcess((int) ProcessHandle.current().pid())
            .equals(Optional.of(home));
    return !isOwn
        && (home.startsWith("session-")
            || services.stream()
                .anyMatch(unit -> unit.name().equals(home) && unit.killsProcessesOnStop()));
  }

  private static String addDropIn(LocalServerSettings config, SystemdUnit unit) {
    String file = "/etc/systemd/system/" + unit.name() + ".d/primacy.conf";
    String edit =
        config.stateDir().equals(USUAL_STATE)
            ? ""
            : " && sed -i 's|%s|%s|' %s".formatted(USUAL_STATE, config.stateDir(), file);
    return "install -D -m 644 %s %s%s && systemctl daemon-reload".formatted(DROP_IN, file, edit);
  }
}
