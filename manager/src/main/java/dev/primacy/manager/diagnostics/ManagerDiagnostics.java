package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.EVEN_MANAGERS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGER_DISK_FULL;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGER_DISK_LOW;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGER_OUTSIDE_GROUP;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGER_UNREACHABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NOT_RESTARTED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.RECORD_LOST;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.LostCluster;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.units.Amounts;
import dev.primacy.monitor.DiskSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Finds what is wrong with the group of managers. */
final class ManagerDiagnostics {
  private static final Duration MAX_USUAL_ELECTION = Duration.ofSeconds(10);

  private ManagerDiagnostics() {}

  /** Whether the managers have no leader. Without one, there is no failover. */
  static boolean lacksLeader(StatusResponse status) {
    return status.getManagersCount() > 0
        && status.getManagersList().stream()
            .noneMatch(m -> m.getRole() == ManagerRole.MANAGER_ROLE_LEADER);
  }

  static List<Diagnostic> find(StatusResponse status) {
    List<Diagnostic> found = new ArrayList<>();
    int size = status.getManagersCount();
    if (lacksLeader(status)) {
      found.add(explainNoLeader(status));
    } else if (size > 0 && size % 2 == 0) {
      found.add(
          EVEN_MANAGERS.create(
              "%d managers survive no more failures than %d".formatted(size, size - 1),
              // A single manager survives no failure either.
              size == 2
                  ? "add a third one: primacy managers add"
                  : "add another one (primacy managers add), or remove one"));
    }
    for (ManagerStatus manager : status.getManagersList()) {
      String id = manager.getId();
      if (manager.getRole() == ManagerRole.MANAGER_ROLE_UNREACHABLE) {
        found.add(explainUnreachable(manager));
      } else if (manager.getRole() == ManagerRole.MANAGER_ROLE_WAITING) {
        found.add(
            MANAGER_OUTSIDE_GROUP.createWithSubject(
                id,
                "does not take part: " + manager.getWaits(),
                lacksLeader(status)
                    ? "the managers need a leader first"
                    : "to add it to the group: primacy managers replace " + id));
      }
    }
    status.getLostList().forEach(lost -> found.add(explainLostRecord(lost)));
    if (found.isEmpty()) {
      found.add(MANAGERS_READY.create("managers: all %d take part".formatted(size), ""));
    }
    status.getManagersList().stream()
        .filter(ManagerStatus::getNotRestarted)
        .forEach(manager -> found.add(explainNotRestarted(manager.getId())));
    status.getManagersList().stream()
        .filter(ManagerStatus::hasDisk)
        .filter(
            manager -> DiskSpace.isFull(manager.getDisk()) || DiskSpace.isLow(manager.getDisk()))
        .forEach(manager -> found.add(explainDisk(manager)));
    return found;
  }

  private static Diagnostic explainUnreachable(ManagerStatus manager) {
    String id = manager.getId();
    return manager.getSlow()
        ? MANAGER_UNREACHABLE.createFor(
            id,
            id + " is connected, but does not answer in time at " + manager.getAddress(),
            "if this lasts, check the load and the network of its host")
        : MANAGER_UNREACHABLE.createFor(
            id,
            id + " does not answer at " + manager.getAddress(),
            "if it is stopped, start it on its host: systemctl start primacy-manager");
  }

  private static Diagnostic explainDisk(ManagerStatus manager) {
    return (DiskSpace.isFull(manager.getDisk()) ? MANAGER_DISK_FULL : MANAGER_DISK_LOW)
        .createFor(
            manager.getId(),
            "manager %s: %s%s; without space it exits, and a failover needs a majority of the managers"
                .formatted(
                    manager.getId(),
                    DiskSpace.describe(manager.getDisk()),
                    manager.getRole() == ManagerRole.MANAGER_ROLE_UNREACHABLE
                        ? " at its last answer"
                        : ""),
            "enlarge the disk or free space, but delete no file of the manager");
  }

  private static Diagnostic explainNotRestarted(String id) {
    return NOT_RESTARTED.createFor(
        id,
        "Primacy was installed, but manager %s was not restarted, so the earlier version still runs"
            .formatted(id),
        "on its host, while the other managers run: systemctl restart primacy-manager");
  }

  private static Diagnostic explainNoLeader(StatusResponse status) {
    int needed = status.getManagersCount() / 2 + 1;
    long members = count(status, ManagerRole.MANAGER_ROLE_FOLLOWER);
    if (members >= needed && status.getNoLeaderMillis() > MAX_USUAL_ELECTION.toMillis()) {
      return NO_LEADER.create(
          "The managers have had no leader for %s, although %d of %d run (seen by %s). Without a leader there is no failover, no switchover and no rejoin"
              .formatted(
                  Amounts.formatMillis(status.getNoLeaderMillis()),
                  members,
                  status.getManagersCount(),
                  status.getAnsweredBy()),
          "check that they reach each other's Raft port, and read their logs: journalctl -u primacy-manager -p warning");
    }
    if (members >= needed) {
      return NO_LEADER.create(
          "The managers are just electing a leader",
          "repeat the command in a second; if this lasts, read their logs: journalctl -u primacy-manager -p err");
    }
    return NO_LEADER.create(
        "The managers have no leader: %d of %d take part, and %d are needed (seen by %s). The databases continue to run. Without a leader there is no failover, no switchover and no rejoin"
            .formatted(members, status.getManagersCount(), needed, status.getAnsweredBy()),
        describeWayToMajority(status));
  }

  private static String describeWayToMajority(StatusResponse status) {
    long unreachable = count(status, ManagerRole.MANAGER_ROLE_UNREACHABLE);
    // A manager that does not answer may still have the log, or may be forming a new group.
    if (unreachable == 0) {
      return "most managers have lost their directories; to form a new group from the agents' copies of the cluster state: primacy managers recover";
    }
    return status.getManagersList().stream().filter(ManagerStatus::getSlow).count() == unreachable
        ? "check the load and the network of the hosts whose managers answer too late"
        : "start the missing managers, or repair their network";
  }

  private static Diagnostic explainLostRecord(LostCluster lost) {
    String keepers =
        (lost.getNodesCount() == 1 ? "the agent of %s keeps" : "the agents of %s keep")
            .formatted(LogLine.joinWithAnd(lost.getNodesList()));
    return RECORD_LOST
        .create(
            "no failover is possible, because these managers have lost the cluster's state. Its servers continue to run, and %s a copy of that state"
                .formatted(keepers),
            "to restore the state from that copy: primacy managers recover")
        .toBuilder()
        .setCluster(lost.getName())
        .build();
  }

  private static long count(StatusResponse status, ManagerRole role) {
    return status.getManagersList().stream().filter(m -> m.getRole() == role).count();
  }
}
