package dev.primacy.cli.output;

import static java.util.stream.Collectors.joining;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.wire.ValueMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The output of the {@code status} command: each cluster with its nodes, then the managers. */
public final class StatusText {

  /** The reasons for which an operator may have to force a failover. */
  private static final Set<NoActionReason> NEEDS_OPERATOR =
      Set.of(
          NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT,
          NoActionReason.NO_ACTION_REASON_OLD_PRIMARY_NOT_FENCED,
          NoActionReason.NO_ACTION_REASON_CANDIDATES_INCOMPLETE,
          NoActionReason.NO_ACTION_REASON_FENCE_COMMAND_FAILED,
          NoActionReason.NO_ACTION_REASON_LOSS_BEYOND_ACCEPTED,
          NoActionReason.NO_ACTION_REASON_ONLY_EXCLUDED_NODES_ARE_COMPLETE);

  private static final String NEEDS_ATTENTION = "needs attention";

  private final TerminalCapabilities style;
  private final List<String> lines = new ArrayList<>();

  private StatusText(TerminalCapabilities style) {
    this.style = style;
  }

  public static List<String> of(StatusResponse status, TerminalCapabilities style) {
    return of(status, style, false);
  }

  /**
   * @param isForScreen whether to shorten a long table of clusters, so that its top stays in sight
   */
  public static List<String> of(
      StatusResponse status, TerminalCapabilities style, boolean isForScreen) {
    StatusText text = new StatusText(style);
    if (status.getSummariesCount() > 0) {
      text.lines.addAll(ClusterTableText.of(status, style, isForScreen));
    } else if (status.getClustersCount() == 0 && !ManagersText.lacksLeader(status)) {
      text.lines.add("no cluster yet; to create one: primacy cluster create NAME");
      text.lines.add("");
    }
    boolean managed = !ManagersText.lacksLeader(status);
    status.getClustersList().forEach(cluster -> text.addCluster(cluster, managed));
    text.lines.addAll(ManagersText.table(status, style));
    text.lines.addAll(ManagersText.troubles(status, style));
    CertificatesText.summary(status).ifPresent(text.lines::add);
    CertificatesText.problems(status).forEach(line -> text.lines.add(style.paint(Tone.BAD, line)));
    if (status.getInsecureNetwork()) {
      text.lines.add("");
      text.lines.add(
          style.paint(Tone.UNSETTLED, "The managers communicate without TLS, as configured."));
    }
    return List.copyOf(text.lines);
  }

  /** Returns the part for one cluster. */
  public static List<String> of(ClusterStatus cluster, TerminalCapabilities style) {
    StatusText text = new StatusText(style);
    text.addCluster(cluster, true);
    return List.copyOf(text.lines);
  }

  /**
   * @param managed whether the managers have a leader. Without one there is no failover, whatever
   *     the cluster's phase says
   */
  private void addCluster(ClusterStatus cluster, boolean managed) {
    lines.add(head(cluster, managed));
    boolean isObserved = ObservedText.isObserved(cluster);
    lines.add("  " + (isObserved ? ObservedText.summary(cluster) : durability(cluster)));
    ControllerFaultText.of(cluster)
        .ifPresent(line -> lines.add("  " + style.paint(Tone.BAD, style.plain(line))));
    ObservedText.problems(cluster)
        .forEach(line -> lines.add("  " + style.paint(Tone.BAD, style.plain(line))));
    ObservedText.warnings(cluster)
        .forEach(line -> lines.add("  " + style.paint(Tone.UNSETTLED, style.plain(line))));
    notInForce(cluster).ifPresent(line -> lines.add("  " + style.paint(Tone.UNSETTLED, line)));
    ZonesText.problems(cluster).forEach(line -> lines.add("  " + style.paint(Tone.BAD, line)));
    PauseText.of(cluster)
        .forEach(line -> lines.add("  " + style.paint(Tone.UNSETTLED, style.plain(line))));
    if (cluster.hasCommitWait()) {
      StalledCommitsText.of(cluster).forEach(line -> lines.add("  " + style.paint(Tone.BAD, line)));
    }
    String waiting = EnumText.of(cluster.getWaiting());
    if (!waiting.isEmpty() && !isObserved && !PauseText.isPaused(cluster)) {
      lines.add("  " + style.paint(Tone.UNSETTLED, waiting));
    }
    if (managed && isSteady(cluster) && TakeoverText.isImpossible(cluster)) {
      lines.add("  " + style.paint(Tone.BAD, TakeoverText.ofImpossible(cluster)));
    }
    if (managed && !WriteGapText.isShort(cluster.getWriteGap())) {
      lines.add("  " + style.paint(Tone.UNSETTLED, WriteGapText.of(cluster)));
    } else if (managed && TakeoverText.isAssured(cluster)) {
      lines.add("  a failover would pause writes for " + WriteGapText.time(cluster.getWriteGap()));
    }
    WriteGapText.otherReplays(cluster)
        .forEach(line -> lines.add("  " + style.paint(Tone.UNSETTLED, line)));
    ArchiverText.of(cluster).forEach(line -> lines.add("  " + line));
    if (NEEDS_OPERATOR.contains(cluster.getWaiting())) {
      lines.add(
          "  writes probably fail until this is solved; to see what is missing:"
              + " primacy explain "
              + cluster.getName());
    }
    FailoverDelayText.of(cluster.getName(), cluster.getPrimary(), cluster.getFailoverBudget())
        .forEach(line -> lines.add("  " + style.paint(Tone.BAD, line)));
    if (cluster.getNodesCount() > 0) {
      Columns columns =
          new Columns(style, "  ")
              .head("NODE", "ADDRESS", "ROLE", "STATE", "TL", "LSN", "LAG", "TIME", "VERDICT");
      cluster.getNodesList().forEach(node -> columns.row(cells(cluster, node)));
      lines.addAll(columns.lines());
      addTroubles(cluster);
    }
    BackupText.summary(cluster).forEach(line -> lines.add("  " + style.plain(line)));
    BackupText.warning(cluster).ifPresent(line -> lines.add("  " + line));
    BackupText.problem(cluster)
        .ifPresent(line -> lines.add("  " + style.paint(Tone.BAD, style.plain(line))));
    PoolersText.summary(cluster).ifPresent(line -> lines.add("  " + line));
    PoolersText.virtualIps(cluster).forEach(line -> lines.add("  " + line));
    PoolersText.problems(cluster).forEach(line -> lines.add("  " + style.paint(Tone.BAD, line)));
    lines.add("");
  }

  private String head(ClusterStatus cluster, boolean managed) {
    String begun =
        cluster.getBegunEpoch() > cluster.getEpoch()
            ? ", epoch %d begun".formatted(cluster.getBegunEpoch())
            : "";
    return "%s  epoch %d%s  %s  %s"
        .formatted(
            style.paint(Tone.STRONG, cluster.getName()),
            cluster.getEpoch(),
            begun,
            managed ? phase(cluster) : style.paint(Tone.BAD, TakeoverText.IMPOSSIBLE),
            primary(cluster));
  }

  private String primary(ClusterStatus cluster) {
    if (cluster.getPrimary().isEmpty()) {
      return ObservedText.isObserved(cluster) ? "primary unknown" : "no primary yet";
    }
    if (cluster.getPhase() != Phase.PHASE_CHOOSING_PRIMARY
        && cluster.getPhase() != Phase.PHASE_PROMOTING) {
      return "primary " + style.paint(Tone.STRONG, cluster.getPrimary());
    }
    return cluster.getNodesList().stream()
        .filter(node -> node.getRole() == Role.ROLE_PRIMARY)
        .findFirst()
        .map(node ->
            "primary %s, not confirmed yet".formatted(style.paint(Tone.STRONG, node.getName())))
        .orElse("no primary, was " + cluster.getPrimary());
  }

  /**
   * A cluster is "steady" only if commits work now, a failover would work now, and no node that
   * runs has a problem, such as a standby that could not connect again.
   */
  private String phase(ClusterStatus cluster) {
    if (PauseText.isPaused(cluster)) {
      return style.paint(Tone.UNSETTLED, "paused");
    }
    if (isSteady(cluster) && cluster.hasCommitWait()) {
      return style.paint(Tone.BAD, StalledCommitsText.SHORT);
    }
    if (isSteady(cluster) && TakeoverText.isImpossible(cluster)) {
      return style.paint(Tone.BAD, TakeoverText.IMPOSSIBLE);
    }
    if (isSteady(cluster) && EnumText.tone(cluster.getVerdict()) == Tone.BAD) {
      return style.paint(
          Tone.BAD,
          cluster.getVerdict() == Verdict.VERDICT_DUPLICATE ? NEEDS_ATTENTION : "primary failed");
    }
    boolean hasProblem =
        EnumText.tone(cluster.getVerdict()) == Tone.UNSETTLED
            || FailoverDelayText.isDelayed(cluster.getFailoverBudget())
            || cluster.getNodesList().stream().anyMatch(StatusText::runsWithTrouble)
            || ControllerFaultText.of(cluster).isPresent()
            || !ZonesText.problems(cluster).isEmpty()
            || ArchiverText.hasProblem(cluster)
            || WriteGapText.isProblem(cluster)
            || BackupText.problem(cluster).isPresent()
            || !PoolersText.problems(cluster).isEmpty();
    return isSteady(cluster) && hasProblem
        ? style.paint(Tone.BAD, NEEDS_ATTENTION)
        : style.paint(EnumText.tone(cluster.getPhase()), EnumText.of(cluster.getPhase()));
  }

  private static boolean runsWithTrouble(NodeStatus node) {
    return node.getVerdict() == Verdict.VERDICT_HEALTHY && !node.getTrouble().isEmpty();
  }

  private static boolean isSteady(ClusterStatus cluster) {
    return cluster.getPhase() == Phase.PHASE_STEADY;
  }

  /** Says how the durability rule in force differs from the configured one. */
  private static Optional<String> notInForce(ClusterStatus cluster) {
    Durability rule = cluster.getDurability();
    int configured = cluster.getPolicy().getRequired();
    if (cluster.hasPolicy() && !rule.getRule().isEmpty() && rule.getRequired() != configured) {
      return Optional.of(
          "synchronous.standbys is %d, but %d is in force until %s"
              .formatted(
                  configured,
                  rule.getRequired(),
                  PauseText.isPaused(cluster)
                      ? "the pause ends"
                      : rule.getRequired() < configured
                          ? "enough standbys have caught up"
                          : "the primary has loaded the change"));
    }
    return rule.getLeasePending()
        ? Optional.of(
            "the changed lease (failover.fence, failover.delay) is not in force until the primary confirms it")
        : Optional.empty();
  }

  private static String durability(ClusterStatus cluster) {
    Durability durability = cluster.getDurability();
    String pending =
        durability.getPendingCount() == 0
            ? ""
            : ", changing to "
                + durability.getPendingList().stream()
                    .map(rule -> rule.equals("nobody") ? "no standby" : rule)
                    .collect(joining(", then "));
    if (durability.getRule().isEmpty()) {
      return "no durability rule yet" + pending;
    }
    if (durability.getRequired() == 0) {
      return "commits wait for no standby; an automatic failover may lose %s%s"
          .formatted(ValueMapper.readLossInForce(cluster.getPolicy()).describe(), pending);
    }
    if (durability.getSyncStandbysCount() == 0) {
      return "writes hang, because no standby can acknowledge them yet" + pending;
    }
    return "commits wait for %d of (%s)%s%s%s"
        .formatted(
            durability.getRequired(),
            String.join(" ", durability.getSyncStandbysList()),
            cluster.getPolicy().getOtherZone() && !durability.getZonePromiseBroken()
                ? " in another zone"
                : "",
            cluster.getPolicy().getRemoteApply() ? " to replay them" : "",
            pending);
  }

  private Cell[] cells(ClusterStatus cluster, NodeStatus node) {
    boolean isPrimary = node.getRole() == Role.ROLE_PRIMARY;
    return new Cell[] {
      Cell.of(node.getName(), isPrimary ? Tone.STRONG : Tone.PLAIN),
      Cell.of(node.getAddress()),
      Cell.of(EnumText.of(node.getRole()), isPrimary ? Tone.STRONG : Tone.PLAIN),
      Cell.of(state(node), EnumText.stateTone(node.getState())),
      Cell.number(known(node.getTimeline() == 0 ? "" : "" + node.getTimeline())),
      Cell.number(known(node.getLsn())),
      Cell.number(known(node.hasLagBytes() ? Amounts.bytes(node.getLagBytes()) : "")),
      Cell.number(known(node.hasLagMillis() ? Amounts.millis(node.getLagMillis()) : "")),
      verdict(cluster, node)
    };
  }

  private static String state(NodeStatus node) {
    return node.getState().equals("streaming") && !node.getUpstream().isEmpty()
        ? "streaming from " + node.getUpstream()
        : node.getState().replace('_', ' ');
  }

  /** A primary is "healthy" only if commits work, and a standby only if it could take over. */
  private static Cell verdict(ClusterStatus cluster, NodeStatus node) {
    // A server that an operator has stopped has not crashed.
    if ((node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
            && !node.getObserved())
        || (node.getAgentPaused() && node.getState().equals("down"))) {
      return Cell.of("paused", Tone.UNSETTLED);
    }
    if (node.getVerdict() == Verdict.VERDICT_HEALTHY) {
      if (node.getRole() == Role.ROLE_PRIMARY && cluster.hasCommitWait()) {
        return Cell.of(StalledCommitsText.SHORT, Tone.BAD);
      }
      if (TakeoverText.isUnexpectedPrimary(node)) {
        return Cell.of(NEEDS_ATTENTION, Tone.BAD);
      }
      if (node.getObserved() && !ObservedText.isObserved(cluster)) {
        return Cell.of("only observed", Tone.UNSETTLED);
      }
      if (node.getState().equals("catching_up")) {
        return Cell.of("behind", Tone.UNSETTLED);
      }
      if (node.getTakeoverObstacle() != TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED) {
        return Cell.of(TakeoverText.brief(node.getTakeoverObstacle()), Tone.UNSETTLED);
      }
      if (runsWithTrouble(node)) {
        return Cell.of(NEEDS_ATTENTION, Tone.BAD);
      }
      if (node.getState().equals("connecting")
          || (node.getObserved() && Set.of("detached", "foreign").contains(node.getState()))) {
        return Cell.of("not streaming", Tone.UNSETTLED);
      }
    }
    return Cell.of(EnumText.of(node.getVerdict()), EnumText.tone(node.getVerdict()));
  }

  private String known(String text) {
    return text.isEmpty() ? style.unknown() : text;
  }

  private void addTroubles(ClusterStatus cluster) {
    for (NodeStatus node : cluster.getNodesList()) {
      if (node.getRebuild() != RebuildReason.REBUILD_REASON_UNSPECIFIED) {
        lines.add(
            "  %s is being rebuilt: %s%s"
                .formatted(
                    node.getName(), OperationProblemText.of(node.getRebuild()), copied(node)));
      } else {
        TakeoverText.obstacle(cluster, node)
            .ifPresent(line -> lines.add("  " + style.paint(Tone.UNSETTLED, line)));
      }
      if (!node.getTrouble().isEmpty()) {
        String line = "  %s: %s".formatted(node.getName(), node.getTrouble());
        lines.add(style.paint(Tone.BAD, style.plain(line)));
      }
      ServerFindingText.of(cluster, node)
          .forEach(line -> lines.add("  " + style.paint(Tone.UNSETTLED, style.plain(line))));
    }
  }

  /** Returns the progress of a clone or a rewind as the end of a sentence; empty if none runs. */
  public static String copied(NodeStatus node) {
    if (!node.getDetails().hasCopying() || node.getState().equals("silent")) {
      return "";
    }
    Copying copy = node.getDetails().getCopying();
    if (copy.getMethod().isEmpty()) {
      return amount(copy);
    }
    if (copy.getTotalBytes() > 0) {
      return ", " + copy.getMethod() + amount(copy);
    }
    return ", "
        + copy.getMethod()
        + (copy.getDoneBytes() > 0
            ? ", %s so far".formatted(Amounts.bytes(copy.getDoneBytes()))
            : "");
  }

  private static String amount(Copying copy) {
    if (copy.getDoneBytes() >= copy.getTotalBytes()) {
      return ", all %s copied; checking them and writing them to disk"
          .formatted(Amounts.bytes(copy.getDoneBytes()));
    }
    return ", %s of %s copied (%d%%)%s"
        .formatted(
            Amounts.bytes(copy.getDoneBytes()),
            Amounts.bytes(copy.getTotalBytes()),
            100 * copy.getDoneBytes() / copy.getTotalBytes(),
            copy.hasMillisLeft()
                ? ", about %s left".formatted(Amounts.millis(copy.getMillisLeft()))
                : "");
  }
}
