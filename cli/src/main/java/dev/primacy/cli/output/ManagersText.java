package dev.primacy.cli.output;

import dev.primacy.api.v1.LostCluster;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import java.util.ArrayList;
import java.util.List;

/**
 * The output of the {@code managers} command: all managers, and for each problem its effect and
 * what to type.
 */
public final class ManagersText {

  private final List<ManagerStatus> managers;
  private final List<LostCluster> lost;
  private final String answeredBy;

  private ManagersText(StatusResponse status) {
    managers = status.getManagersList();
    lost = status.getLostList();
    answeredBy = status.getAnsweredBy();
  }

  public static List<String> of(StatusResponse status, TerminalCapabilities style) {
    List<String> lines = new ArrayList<>(table(status, style));
    lines.addAll(troubles(status, style));
    return List.copyOf(lines);
  }

  static List<String> table(StatusResponse status, TerminalCapabilities style) {
    Columns columns = new Columns(style, "  ").head("MANAGER", "ADDRESS", "ROLE", "VERSION");
    for (ManagerStatus manager : status.getManagersList()) {
      columns.row(
          Cell.of(manager.getId()),
          Cell.of(manager.getAddress()),
          Cell.of(EnumText.of(manager.getRole()), tone(manager.getRole())),
          Cell.of(manager.getVersion().isEmpty() ? "-" : manager.getVersion()));
    }
    List<String> lines = new ArrayList<>();
    lines.add(style.paint(Tone.STRONG, "managers"));
    lines.addAll(columns.lines());
    return lines;
  }

  /** Returns the managers' problems, each with its solution; empty if there is none. */
  static List<String> troubles(StatusResponse status, TerminalCapabilities style) {
    ManagersText text = new ManagersText(status);
    List<String> sentences =
        new ArrayList<>(lacksLeader(status) ? text.leaderless() : text.singles());
    text.lost.forEach(cluster -> sentences.add(lost(cluster)));
    Tone tone = lacksLeader(status) ? Tone.BAD : Tone.UNSETTLED;
    return sentences.stream().map(s -> style.paint(tone, style.plain("  " + s))).toList();
  }

  private static String lost(LostCluster cluster) {
    return ("%s: no failover is possible, because these managers lack its record. Its servers"
            + " continue to run, and %s the record. To take it over: primacy managers recover")
        .formatted(cluster.getName(), RecoveryText.agents(cluster.getNodesList(), "keeps", "keep"));
  }

  /** Whether the managers have no leader. Without one, there is no failover. */
  public static boolean lacksLeader(StatusResponse status) {
    return status.getManagersCount() > 0
        && status.getManagersList().stream()
            .noneMatch(m -> m.getRole() == ManagerRole.MANAGER_ROLE_LEADER);
  }

  private boolean hasMajority() {
    return count(ManagerRole.MANAGER_ROLE_FOLLOWER) > managers.size() / 2;
  }

  private List<String> singles() {
    List<String> sentences = new ArrayList<>();
    if (!managers.isEmpty() && managers.size() % 2 == 0) {
      sentences.add(
          ("%d managers survive no more failures than %d. Add another one (primacy managers add),"
                  + " or remove one.")
              .formatted(managers.size(), managers.size() - 1));
    }
    for (ManagerStatus manager : managers) {
      switch (manager.getRole()) {
        case MANAGER_ROLE_WAITING ->
            sentences.add(
                "%s does not take part: %s. To add it to the group: primacy managers replace %s"
                    .formatted(manager.getId(), manager.getWaits(), manager.getId()));
        case MANAGER_ROLE_UNREACHABLE ->
            sentences.add(
                "%s does not answer at %s; start it on its host: systemctl start primacy-manager"
                    .formatted(manager.getId(), manager.getAddress()));
        case MANAGER_ROLE_LEADER,
            MANAGER_ROLE_FOLLOWER,
            MANAGER_ROLE_UNSPECIFIED,
            UNRECOGNIZED -> {}
      }
    }
    return sentences;
  }

  private List<String> leaderless() {
    if (hasMajority()) {
      return List.of("The managers are just electing a leader. Repeat the command in a second.");
    }
    int needed = managers.size() / 2 + 1;
    long members = count(ManagerRole.MANAGER_ROLE_FOLLOWER);
    List<String> sentences = new ArrayList<>();
    sentences.add(
        "The managers have no leader: %1$d of %2$d take part, and %4$d are needed (seen by %3$s)."
            .formatted(members, managers.size(), answeredBy, needed));
    sentences.add(
        "The databases continue to run. Without a leader there is no failover, no switchover and no"
            + " rejoin.");
    for (ManagerStatus manager : managers) {
      if (manager.getRole() == ManagerRole.MANAGER_ROLE_WAITING) {
        sentences.add("%s does not take part: %s.".formatted(manager.getId(), manager.getWaits()));
      } else if (manager.getRole() == ManagerRole.MANAGER_ROLE_UNREACHABLE) {
        sentences.add(
            "%s does not answer at %s; start it on its host: systemctl start primacy-manager"
                .formatted(manager.getId(), manager.getAddress()));
      }
    }
    // A manager that does not answer may still have the log, or may be forming a new group.
    if (count(ManagerRole.MANAGER_ROLE_UNREACHABLE) == 0) {
      sentences.add(
          "Most managers have lost their directories. To form a new group with the agents' records:"
              + " primacy managers recover");
    }
    return sentences;
  }

  private long count(ManagerRole role) {
    return managers.stream().filter(m -> m.getRole() == role).count();
  }

  private static Tone tone(ManagerRole role) {
    return switch (role) {
      case MANAGER_ROLE_LEADER -> Tone.STRONG;
      case MANAGER_ROLE_FOLLOWER -> Tone.PLAIN;
      case MANAGER_ROLE_WAITING -> Tone.UNSETTLED;
      case MANAGER_ROLE_UNREACHABLE -> Tone.BAD;
      case MANAGER_ROLE_UNSPECIFIED, UNRECOGNIZED -> Tone.FAINT;
    };
  }
}
