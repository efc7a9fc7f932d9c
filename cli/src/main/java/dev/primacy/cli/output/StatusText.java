package dev.primacy.cli.output;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DETACHED;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DOWN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DRILL;
import static dev.primacy.api.v1.NodeState.NODE_STATE_FOREIGN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;
import static dev.primacy.api.v1.Severity.SEVERITY_OK;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ARCHIVER_WORKS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_VERIFICATION;
import static dev.primacy.manager.diagnostics.DiagnosticCode.COMMITS_WAIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IMPOSSIBLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.OBSERVED_NODE_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLERS_READY;

import dev.primacy.api.v1.AsyncFallbackPolicy;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Disk;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.SiteStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.units.Units;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import dev.primacy.manager.diagnostics.Rejoins;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.EnumMapping;
import dev.primacy.wire.SpeedMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The output of the {@code status} command: each cluster with its nodes, then the managers. */
public final class StatusText {

  /**
   * These diagnostics are shown even when they are healthy, because they contain figures or names.
   */
  private static final List<DiagnosticCode> SHOWN_BELOW =
      List.of(ARCHIVER_WORKS, DiagnosticCode.LAST_BACKUP, BACKUP_VERIFICATION, POOLERS_READY);

  /** Each of these says whether a failover would work. */
  private static final List<DiagnosticCode> ABOUT_FAILOVER =
      List.of(
          FAILOVER_READY,
          FAILOVER_IMPOSSIBLE,
          DiagnosticCode.FAILOVER_IN_DOUBT,
          DiagnosticCode.FAILOVER_SLOW,
          DiagnosticCode.FAILOVER_TIME_UNKNOWN,
          DiagnosticCode.FAILOVER_DELAYED,
          DiagnosticCode.MANAGERS_ON_PRIMARY);

  static final String NO_FAILOVER = "no failover possible";
  private static final String WRITES_HANG = "writes hang";
  private static final String WRITES_WORK = "writes work";

  private static final String NEEDS_ATTENTION = "needs attention";

  private final TerminalCapabilities style;
  private final List<String> lines = new ArrayList<>();

  private StatusText(TerminalCapabilities style) {
    this.style = style;
  }

  public static List<String> format(StatusResponse status, TerminalCapabilities style) {
    return format(status, style, false);
  }

  /**
   * @param isForScreen whether to shorten a long table of clusters, so that its top stays in sight
   */
  public static List<String> format(
      StatusResponse status, TerminalCapabilities style, boolean isForScreen) {
    StatusText text = new StatusText(style);
    if (status.getSummariesCount() > 0) {
      text.lines.addAll(ClusterTableText.format(status, style, isForScreen));
    } else if (status.getClustersCount() == 0 && !NO_LEADER.isIn(status.getDiagnosticsList())) {
      text.lines.add("no cluster yet; to create one: primacy cluster create NAME");
      text.lines.add("");
    }
    status
        .getClustersList()
        .forEach(cluster -> text.addCluster(cluster, status.getDiagnosticsList()));
    text.lines.addAll(ManagersText.format(status, style));
    if (status.getInsecureNetwork()) {
      text.lines.add("");
      text.lines.add(
          style.colorize(Tone.UNSETTLED, "The managers communicate without TLS, as configured."));
    }
    return List.copyOf(text.lines);
  }

  /** Returns the clusters without the managers. */
  static List<String> formatClusters(StatusResponse status, TerminalCapabilities style) {
    StatusText text = new StatusText(style);
    status
        .getClustersList()
        .forEach(cluster -> text.addCluster(cluster, status.getDiagnosticsList()));
    return List.copyOf(text.lines);
  }

  private void addCluster(ClusterStatus cluster, List<Diagnostic> ofManagers) {
    lines.add(formatHeadline(cluster, ofManagers));
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      lines.add(
          "  takes no writes, and "
              + (hasLeaderDiverged(cluster)
                  ? "does not follow its source"
                  : describeSource(cluster.getSite())));
    } else if (!ObservedClusterDiagnostics.isObserved(cluster)) {
      lines.add("  " + describeDurability(cluster) + describeCommitTime(cluster));
      addRisks(cluster);
    }
    addDiagnostics(cluster, each -> each.getSeverity() != SEVERITY_OK && each.getNodesCount() == 0);
    addDiagnostics(cluster, FAILOVER_READY::matches);
    addDiagnostics(cluster, DiagnosticCode.SITE_READY::matches);
    addFailoverDoubt(cluster, ofManagers);
    cluster
        .getRecentOutagesList()
        .forEach(line -> lines.add("  " + style.replaceUnsupportedCharacters(line)));
    if (cluster.getNodesCount() > 0) {
      Columns columns =
          new Columns(style, "  ")
              .addHeader(
                  "NODE", "ADDRESS", "ROLE", "STATE", "TL", "LSN", "LAG", "TIME", "PG", "FREE",
                  "VERDICT");
      cluster.getNodesList().forEach(node -> columns.addRow(buildCells(cluster, node)));
      lines.addAll(columns.render());
      cluster.getNodesList().forEach(this::addActivity);
    }
    addDiagnostics(cluster, each -> each.getSeverity() != SEVERITY_OK && each.getNodesCount() > 0);
    SHOWN_BELOW.forEach(code -> addDiagnostics(cluster, code::matches));
    lines.add("");
  }

  private void addRisks(ClusterStatus cluster) {
    if (!cluster.getDurability().getRule().isEmpty()
        && cluster.getDurability().getRequired() == 0) {
      lines.add(
          "  a failover is automatic only if it loses "
              + ConfigurationMapper.readLossInForce(cluster.getPolicy()).describe());
    }
    AsyncFallbackPolicy fallback = cluster.getPolicy().getSynchronousFallback();
    if (fallback.hasAfter()) {
      lines.add(
          "  synchronous.fallback is %s: if standbys are missing for that long, new commits can be lost with the primary"
              .formatted(
                  Units.formatTime(
                      Duration.ofSeconds(
                          fallback.getAfter().getSeconds(), fallback.getAfter().getNanos()))));
      lines.add(
          "    to undo that: primacy config unset %s synchronous.fallback"
              .formatted(cluster.getName()));
    }
  }

  /**
   * Adds a warning if no diagnostic says whether a failover would work. A reader would otherwise
   * assume that it would.
   */
  private void addFailoverDoubt(ClusterStatus cluster, List<Diagnostic> ofManagers) {
    if (cluster.getPhase() == Phase.PHASE_STEADY
        && cluster.getFailoverBudget().getPrimaryUp()
        && !PauseDiagnostics.isPaused(cluster)
        && !NO_LEADER.isIn(ofManagers)
        && ABOUT_FAILOVER.stream().noneMatch(code -> code.isIn(cluster.getDiagnosticsList()))) {
      lines.add("  a failover may not work now; for details: primacy check " + cluster.getName());
    }
  }

  private void addDiagnostics(ClusterStatus cluster, Predicate<Diagnostic> wanted) {
    cluster.getDiagnosticsList().stream()
        .filter(wanted)
        .forEach(each -> lines.addAll(DiagnosticText.formatForStatus(each, "", style)));
  }

  private static String describeSource(SiteStatus site) {
    if (site.getSourceHostsCount() == 0) {
      return "follows the archive";
    }
    return site.getSourcePrimary().isEmpty()
        ? "waits for a primary at " + String.join(" or ", site.getSourceHostsList())
        : "follows " + site.getSourcePrimary();
  }

  private String formatHeadline(ClusterStatus cluster, List<Diagnostic> ofManagers) {
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      String leader = cluster.getSite().getStandbyLeader();
      return "%s  standby cluster  %s  %s"
          .formatted(
              style.colorize(Tone.STRONG, cluster.getName()),
              formatHealth(cluster, ofManagers),
              leader.isEmpty()
                  ? "no standby leader yet"
                  : "standby leader " + style.colorize(Tone.STRONG, leader));
    }
    String begun =
        cluster.getBegunEpoch() > cluster.getEpoch()
            ? ", epoch %d begun".formatted(cluster.getBegunEpoch())
            : "";
    return "%s  %s  epoch %d%s  %s  %s"
        .formatted(
            style.colorize(Tone.STRONG, cluster.getName()),
            style.colorize(chooseToneOfWrites(cluster), describeWrites(cluster)),
            cluster.getEpoch(),
            begun,
            formatHealth(cluster, ofManagers),
            describePrimary(cluster));
  }

  /** Says whether writes work, in the words of the status page. */
  static String describeWrites(ClusterStatus cluster) {
    List<Diagnostic> found = cluster.getDiagnosticsList();
    Durability rule = cluster.getDurability();
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING || DiagnosticCode.SITE_REPLACED.isIn(found)) {
      return "takes no writes";
    }
    if (NO_PRIMARY.isIn(found)) {
      return "writes fail";
    }
    if (COMMITS_WAIT.isIn(found) || rule.getSyncStandbysCount() < rule.getRequired()) {
      return WRITES_HANG;
    }
    if (DiagnosticCode.NEW_CLIENTS_FAIL.isIn(found)) {
      return "new clients cannot write";
    }
    if (DiagnosticCode.PRIMARY_IN_DOUBT.isIn(found)) {
      return "writes may fail";
    }
    if (ObservedClusterDiagnostics.isObserved(cluster)
        || DiagnosticCode.CLIENT_PROBE_REFUSED.isIn(found)
        || DiagnosticCode.CLIENT_PROBE_PENDING.isIn(found)) {
      return "writes are not checked";
    }
    if (DiagnosticCode.PRIMARY_DEGRADED.isIn(found)) {
      return "writes are slow";
    }
    return cluster.getPoolersList().stream().allMatch(pooler -> pooler.getProblem().isEmpty())
        ? WRITES_WORK
        : WRITES_WORK + " at the database";
  }

  private static Tone chooseToneOfWrites(ClusterStatus cluster) {
    if (Stream.of(NO_PRIMARY, COMMITS_WAIT, DiagnosticCode.NEW_CLIENTS_FAIL)
        .anyMatch(code -> code.isIn(cluster.getDiagnosticsList()))) {
      return Tone.BAD;
    }
    return describeWrites(cluster).equals(WRITES_WORK) ? Tone.GOOD : Tone.UNSETTLED;
  }

  private String describePrimary(ClusterStatus cluster) {
    if (cluster.getPrimary().isEmpty()) {
      return ObservedClusterDiagnostics.isObserved(cluster) ? "primary unknown" : "no primary yet";
    }
    if (cluster.getPhase() != Phase.PHASE_CHOOSING_PRIMARY
        && cluster.getPhase() != Phase.PHASE_PROMOTING) {
      return "primary " + style.colorize(Tone.STRONG, cluster.getPrimary());
    }
    return cluster.getNodesList().stream()
        .filter(node -> node.getRole() == Role.ROLE_PRIMARY)
        .findFirst()
        .map(node ->
            "primary %s, not confirmed yet".formatted(style.colorize(Tone.STRONG, node.getName())))
        .orElse("no primary, was " + cluster.getPrimary());
  }

  /** Names the worst problem. A cluster is "steady" only if {@code check} would pass for it. */
  private String formatHealth(ClusterStatus cluster, List<Diagnostic> ofManagers) {
    List<Diagnostic> found = cluster.getDiagnosticsList();
    if (NO_LEADER.isIn(ofManagers)) {
      return style.colorize(Tone.BAD, NO_FAILOVER);
    }
    if (PauseDiagnostics.isPaused(cluster)) {
      return style.colorize(Tone.UNSETTLED, "paused");
    }
    if ((cluster.getPhase() != Phase.PHASE_STEADY && cluster.getPhase() != Phase.PHASE_FOLLOWING)
        || Stream.concat(ofManagers.stream(), found.stream()).noneMatch(Diagnostics::isProblem)) {
      return style.colorize(
          EnumText.chooseTone(cluster.getPhase()), EnumMapping.toWords(cluster.getPhase()));
    }
    if (DiagnosticCode.PRIMARY_DEGRADED.isIn(found)) {
      return style.colorize(Tone.BAD, "primary degraded");
    }
    if (NO_PRIMARY.isIn(found)) {
      return style.colorize(Tone.BAD, "primary failed");
    }
    if (Stream.concat(ofManagers.stream(), found.stream())
        .filter(Diagnostics::isProblem)
        .allMatch(Diagnostic::getExpected)) {
      return style.colorize(
          Tone.UNSETTLED, FAILOVER_IMPOSSIBLE.isIn(found) ? NO_FAILOVER + " yet" : "routine work");
    }
    return style.colorize(
        Tone.BAD, FAILOVER_IMPOSSIBLE.isIn(found) ? NO_FAILOVER : NEEDS_ATTENTION);
  }

  private static String describeDurability(ClusterStatus cluster) {
    Durability durability = cluster.getDurability();
    String pending =
        durability.getPendingCount() == 0
            ? ""
            : ", changing to " + String.join(", then ", durability.getPendingList());
    if (durability.getRule().isEmpty()) {
      return "synchronous_standby_names is not set yet" + pending;
    }
    // During a change of primary, the durability rule may already be that of the next primary.
    String primary =
        cluster.getBegunEpoch() > cluster.getEpoch() ? "the primary" : cluster.getPrimary();
    if (durability.getRequired() == 0) {
      return "new commits are only on %s, and are lost with it%s".formatted(primary, pending);
    }
    if (durability.getSyncStandbysCount() == 0) {
      return "writes hang, because no standby can acknowledge them yet" + pending;
    }
    return "each commit is on %d nodes: %s and %d of (%s)%s%s%s"
        .formatted(
            durability.getRequired() + 1,
            primary,
            durability.getRequired(),
            String.join(" ", durability.getSyncStandbysList()),
            cluster.getPolicy().getOtherZone() && !durability.getZonePromiseBroken()
                ? " in another zone"
                : "",
            cluster.getPolicy().getRemoteApply() ? ", already replayed" : "",
            pending);
  }

  private static String describeCommitTime(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getRole() == Role.ROLE_PRIMARY && !cluster.hasCommitWait())
        .flatMap(node -> SpeedMapper.read(node.getSpeed()).commit().stream())
        .map(time -> "; a commit takes " + Amounts.formatLatency(time))
        .findFirst()
        .orElse("");
  }

  private Cell[] buildCells(ClusterStatus cluster, NodeStatus node) {
    boolean isPrimary = node.getRole() == Role.ROLE_PRIMARY;
    boolean isSilent = node.getState() == NODE_STATE_SILENT;
    return new Cell[] {
      Cell.of(node.getName(), isPrimary ? Tone.STRONG : Tone.PLAIN),
      Cell.of(node.getAddress()),
      Cell.of(
          node.getName().equals(cluster.getSite().getStandbyLeader())
              ? "standby leader"
              : EnumMapping.toWords(node.getRole()),
          isPrimary ? Tone.STRONG : Tone.PLAIN),
      buildStateCell(node),
      Cell.ofNumber(formatOrUnknown(node.getTimeline() == 0 ? "" : "" + node.getTimeline())),
      Cell.ofNumber(formatOrUnknown(node.getLsn())),
      Cell.ofNumber(
          formatOrUnknown(node.hasLagBytes() ? Amounts.formatBytes(node.getLagBytes()) : "")),
      Cell.ofNumber(
          formatOrUnknown(node.hasLagMillis() ? Amounts.formatMillis(node.getLagMillis()) : "")),
      Cell.ofNumber(formatOrUnknown(isSilent ? "" : node.getDetails().getServerVersion())),
      Cell.ofNumber(
          formatOrUnknown(isSilent ? "" : formatFreeSpace(node.getDetails().getDisksList()))),
      buildVerdictCell(cluster, node)
    };
  }

  /** Shows the fullest disk, and names it if there are several. */
  private static String formatFreeSpace(List<Disk> all) {
    List<Disk> disks =
        all.stream()
            .filter(disk -> !DiskSpace.hasOnlyState(disk) || DiskSpace.isLow(disk))
            .toList();
    return disks.stream()
        .min(
            Comparator.comparingDouble(disk -> (double) disk.getFreeBytes() / disk.getTotalBytes()))
        .map(disk ->
            Amounts.formatBytes(disk.getFreeBytes())
                + (disks.size() > 1 ? " (" + disk.getContent() + ")" : ""))
        .orElse("");
  }

  private static Cell buildStateCell(NodeStatus node) {
    if (Rejoins.isAdvancing(node) && node.getState() != NODE_STATE_STREAMING) {
      return Cell.of(EnumMapping.toWords(node.getDetails().getRejoin().getStep()), Tone.UNSETTLED);
    }
    return Cell.of(
        node.getState() == NODE_STATE_STREAMING && !node.getUpstream().isEmpty()
            ? "streaming from " + node.getUpstream()
            : EnumMapping.toWords(node.getState()),
        EnumText.chooseTone(node.getState()));
  }

  /** A primary is "healthy" only if commits work, and a standby only if it could take over. */
  private static Cell buildVerdictCell(ClusterStatus cluster, NodeStatus node) {
    // A server that an operator has stopped has not crashed.
    if ((node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
            && !node.getObserved())
        || (node.getAgentPaused() && node.getState() == NODE_STATE_DOWN)) {
      return Cell.of("paused", Tone.UNSETTLED);
    }
    if (Rejoins.isAdvancing(node)) {
      return Cell.of("rejoining", Tone.UNSETTLED);
    }
    if (node.getVerdict() == Verdict.VERDICT_HEALTHY) {
      if (node.getRole() == Role.ROLE_PRIMARY && cluster.hasCommitWait()) {
        return Cell.of(WRITES_HANG, Tone.BAD);
      }
      if (node.getState() == NODE_STATE_UNEXPECTED_PRIMARY) {
        return Cell.of(NEEDS_ATTENTION, Tone.BAD);
      }
      if (node.getObserved() && !ObservedClusterDiagnostics.isObserved(cluster)) {
        return Cell.of("only observed", Tone.UNSETTLED);
      }
      if (node.getState() == NODE_STATE_CATCHING_UP
          && cluster.getPhase() != Phase.PHASE_FOLLOWING) {
        return Cell.of("behind", Tone.UNSETTLED);
      }
      if (node.getTakeoverObstacle() != TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED) {
        return Cell.of(formatObstacle(node.getTakeoverObstacle()), Tone.UNSETTLED);
      }
      if (cluster.getDiagnosticsList().stream()
          .anyMatch(each ->
              Diagnostics.isProblem(each)
                  && !OBSERVED_NODE_NOT_READY.matches(each)
                  && each.getNodesList().contains(node.getName()))) {
        return Cell.of(NEEDS_ATTENTION, Tone.BAD);
      }
      if (node.getState() == NODE_STATE_CONNECTING
          || (node.getObserved()
              && Set.of(NODE_STATE_DETACHED, NODE_STATE_FOREIGN).contains(node.getState()))) {
        return Cell.of("not streaming", Tone.UNSETTLED);
      }
    }
    return Cell.of(EnumMapping.toWords(node.getVerdict()), EnumText.chooseTone(node.getVerdict()));
  }

  private String formatOrUnknown(String text) {
    return text.isEmpty() ? style.unknownSymbol() : text;
  }

  /** Returns the obstacle in a few words, for a table. */
  static String formatObstacle(TakeoverObstacle obstacle) {
    return switch (obstacle) {
      case TAKEOVER_OBSTACLE_PAUSED -> "paused";
      case TAKEOVER_OBSTACLE_AGENT_SILENT -> "agent silent";
      case TAKEOVER_OBSTACLE_VOLUME_HUNG -> "volume hung";
      case TAKEOVER_OBSTACLE_BEING_REBUILT -> "being rebuilt";
      case TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING -> "not running";
      case TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN -> "never promoted";
      case TAKEOVER_OBSTACLE_NOT_STREAMING -> "not streaming";
      case TAKEOVER_OBSTACLE_NOT_SYNC_STANDBY -> "not synchronous";
      case TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY -> "never synchronous";
      case TAKEOVER_OBSTACLE_SETTINGS_TOO_LOW -> "settings too low";
      case TAKEOVER_OBSTACLE_UNSPECIFIED, UNRECOGNIZED -> "cannot take over";
    };
  }

  private static boolean hasLeaderDiverged(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .anyMatch(
            n -> n.getKeepsData() && n.getName().equals(cluster.getSite().getStandbyLeader()));
  }

  private void addActivity(NodeStatus node) {
    if (node.getRebuild() != RebuildReason.REBUILD_REASON_UNSPECIFIED
        && node.getState() != NODE_STATE_DRILL) {
      lines.add(
          "  %s %s: %s%s"
              .formatted(
                  node.getName(),
                  describeRebuild(node),
                  OperationProblemText.describe(node.getRebuild()),
                  node.getDetails().hasRejoin() ? "" : describeCopyProgress(node)));
    }
    if (node.getState() != NODE_STATE_SILENT) {
      describeCache(node.getName(), node.getDetails().getCache())
          .ifPresent(line -> lines.add("  " + line));
      for (String address : node.getDetails().getVirtualIpsList()) {
        lines.add("  %s holds the virtual IP address %s".formatted(node.getName(), address));
      }
    }
  }

  /** Says how far a standby has prewarmed; empty if it is warm, or has not begun to read. */
  public static Optional<String> describeCache(String node, CacheStatus cache) {
    if (!cache.getProblem().isEmpty()) {
      return Optional.of(
          "%s is not fully prewarmed, so as primary it may be slow at first: %s"
              .formatted(node, cache.getProblem()));
    }
    return cache.getWarming() && cache.getTotalBytes() > 0
        ? Optional.of(
            "%s prewarms its cache: %s of %s"
                .formatted(
                    node,
                    Amounts.formatBytes(cache.getDoneBytes()),
                    Amounts.formatBytes(cache.getTotalBytes())))
        : Optional.empty();
  }

  /** Returns the words that follow the name of a node whose rebuild is ordered. */
  private static String describeRebuild(NodeStatus node) {
    return switch (node.getDetails().getRejoin().getStep()) {
      case REJOIN_STEP_REWINDING -> "is being rewound";
      case REJOIN_STEP_CLONING -> "is being cloned";
      default -> "needs a rewind or a clone";
    };
  }

  /** Returns the progress of a clone or a rewind as the end of a sentence; empty if none runs. */
  public static String describeCopyProgress(NodeStatus node) {
    return node.getDetails().hasCopying() && node.getState() != NODE_STATE_SILENT
        ? Rejoins.describeProgress(node.getDetails().getCopying())
        : "";
  }
}
