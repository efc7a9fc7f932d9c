package dev.primacy.cli.output;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FenceFinding;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.ZoneLoss;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import java.util.ArrayList;
import java.util.List;

/**
 * The output of {@code check}: what would go wrong now or at the next failure, and what to do about
 * it.
 */
public final class CheckText {

  private final List<String> passed = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  private CheckText() {}

  public static CheckText of(StatusResponse status) {
    CheckText text = new CheckText();
    text.checkManagers(status);
    CertificatesText.summary(status).ifPresent(text.passed::add);
    text.problems.addAll(CertificatesText.problems(status));
    for (ClusterStatus cluster : status.getClustersList()) {
      text.check(cluster, status.getManagersList());
      text.checkZones(cluster, status.getManagersList());
    }
    return text;
  }

  /** The same, and each cluster must have at least so many poolers with a connected adapter. */
  public static CheckText of(StatusResponse status, int poolers) {
    CheckText text = of(status);
    for (ClusterStatus cluster : status.getClustersList()) {
      if (cluster.getPoolersCount() < poolers) {
        text.problems.add(
            "%s: %d of %d adapters are connected, so a pooler may not follow the primary; on its host, see: journalctl -u 'primacy-pooler@*'"
                .formatted(cluster.getName(), cluster.getPoolersCount(), poolers));
      }
    }
    return text;
  }

  public List<String> problems() {
    return List.copyOf(problems);
  }

  public boolean hasProblems() {
    return !problems.isEmpty();
  }

  /** Returns the problems first, then the warnings, and then what is as it should be. */
  public List<String> lines(TerminalCapabilities style, boolean problemsOnly) {
    List<String> lines = new ArrayList<>();
    problems.forEach(p -> lines.add(style.paint(Tone.BAD, "problem  ") + style.plain(p)));
    if (!problemsOnly) {
      warnings.forEach(w -> lines.add(style.paint(Tone.UNSETTLED, "warning  ") + style.plain(w)));
      passed.forEach(p -> lines.add(style.paint(Tone.GOOD, "ok       ") + p));
    }
    return List.copyOf(lines);
  }

  private void checkManagers(StatusResponse status) {
    List<String> troubles = ManagersText.troubles(status, TerminalCapabilities.PLAIN);
    troubles.stream().map(String::strip).filter(line -> !line.isEmpty()).forEach(problems::add);
    if (troubles.isEmpty()) {
      passed.add("managers: all %d take part".formatted(status.getManagersCount()));
    }
  }

  private void check(ClusterStatus cluster, List<ManagerStatus> managers) {
    String name = cluster.getName() + ": ";
    ControllerFaultText.of(cluster).ifPresent(line -> problems.add(name + line));
    PauseText.of(cluster).forEach(line -> problems.add(name + line));
    ObservedText.warnings(cluster).forEach(line -> warnings.add(name + line));
    if (ObservedText.isObserved(cluster)) {
      warnings.add(name + ObservedText.summary(cluster));
      ObservedText.problems(cluster).forEach(line -> problems.add(name + line));
      if (!cluster.getPrimary().isEmpty()) {
        passed.add(name + cluster.getPrimary() + " is primary");
      }
    } else if (cluster.getPhase() != Phase.PHASE_STEADY) {
      problems.add(name + phase(cluster));
      if (cluster.hasCommitWait()) {
        problems.add(name + String.join("; ", StalledCommitsText.of(cluster)));
      }
    } else if (cluster.hasCommitWait()) {
      problems.add(name + String.join("; ", StalledCommitsText.of(cluster)));
    } else if (!EnumText.of(cluster.getWaiting()).isEmpty() && !PauseText.isPaused(cluster)) {
      problems.add(name + EnumText.of(cluster.getWaiting()));
    } else if (!PauseText.isPaused(cluster) || cluster.getFailoverBudget().getPrimaryUp()) {
      passed.add(name + "%s is primary, and commits work".formatted(cluster.getPrimary()));
    }
    if (TakeoverText.isImpossible(cluster)) {
      problems.add(name + TakeoverText.ofImpossible(cluster));
    } else if (TakeoverText.losesManagersWithPrimary(cluster, managers)) {
      problems.add(
          name
              + "if the host of %s fails, there is no failover, because too few managers run elsewhere; put three on different hosts: primacy managers add"
                  .formatted(cluster.getPrimary()));
    } else if (WriteGapText.isProblem(cluster)) {
      problems.add(name + WriteGapText.of(cluster));
    } else if (!WriteGapText.isShort(cluster.getWriteGap())) {
      warnings.add(name + WriteGapText.of(cluster));
    } else if (TakeoverText.isAssured(cluster)) {
      passed.add(name + WriteGapText.of(cluster));
    }
    if (!ArchiverText.hasProblem(cluster)) {
      ArchiverText.of(cluster).forEach(line -> passed.add(name + line));
    }
    WriteGapText.otherReplays(cluster).forEach(line -> warnings.add(name + line));
    cluster.getWarningsList().stream()
        .filter(w -> !ArchiverText.isSaidByFinding(cluster, w.getFound()))
        .forEach(w ->
            (TakeoverText.breaksApplications(w) ? problems : warnings).add(name + w.getFound()));
    FailoverDelayText.of(cluster.getName(), cluster.getPrimary(), cluster.getFailoverBudget())
        .forEach(line -> problems.add(name + line));
    BackupText.summary(cluster).forEach(line -> passed.add(name + line));
    BackupText.warning(cluster).ifPresent(line -> warnings.add(name + line));
    BackupText.problem(cluster).ifPresent(line -> problems.add(name + line));
    for (FenceFinding found : cluster.getFencesList()) {
      switch (found.getLevel()) {
        case FENCE_FINDING_LEVEL_OK -> passed.add(name + found.getSentence());
        case FENCE_FINDING_LEVEL_PROBLEM -> problems.add(name + found.getSentence());
        default -> warnings.add(name + found.getSentence());
      }
    }
    PoolersText.summary(cluster).ifPresent(line -> passed.add(name + line));
    PoolersText.problems(cluster).forEach(line -> problems.add(name + line));
    for (NodeStatus node : cluster.getNodesList()) {
      TakeoverText.obstacle(cluster, node).ifPresent(line -> problems.add(name + line));
      ServerFindingText.warnings(cluster, node).forEach(line -> warnings.add(name + line));
      ServerFindingText.problems(cluster, node).forEach(line -> problems.add(name + line));
      if (!node.getTrouble().isEmpty()) {
        problems.add(name + "%s: %s".formatted(node.getName(), node.getTrouble()));
      }
    }
  }

  private void checkZones(ClusterStatus cluster, List<ManagerStatus> managers) {
    String name = cluster.getName() + ": ";
    ZonesText.problems(cluster).forEach(line -> problems.add(name + line));
    for (ZoneLoss loss : cluster.getZoneLossesList()) {
      (ZonesText.isHarmless(loss, managers.size()) ? passed : warnings)
          .add(name + ZonesText.of(cluster, loss, managers.size()));
    }
    ZonesText.unplaced(cluster, managers).ifPresent(line -> warnings.add(name + line));
  }

  private static String phase(ClusterStatus cluster) {
    String waiting = EnumText.of(cluster.getWaiting());
    return waiting.isEmpty()
        ? "there is no primary at the moment (%s)".formatted(EnumText.of(cluster.getPhase()))
        : waiting;
  }
}
