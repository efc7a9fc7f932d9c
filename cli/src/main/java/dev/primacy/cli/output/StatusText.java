package dev.primacy.cli.output;

import static dev.primacy.api.v1.NodeState.NODE_STATE_DRILL;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.Severity.SEVERITY_OK;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ARCHIVER_WORKS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_VERIFICATION;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLERS_READY;

import dev.primacy.api.v1.AsyncFallbackPolicy;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Disk;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.units.Units;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import dev.primacy.manager.diagnostics.Rejoins;
import dev.primacy.manager.overview.ClusterOverview;
import dev.primacy.manager.overview.FailoverOutlook;
import dev.primacy.manager.overview.FleetOverview;
import dev.primacy.manager.overview.NodeOverview;
import dev.primacy.manager.overview.Writes;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.SpeedMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The output of the {@code status} command: each cluster with its nodes, then the managers. */
public final class StatusText {

  /**
   * These diagnostics are shown even when they are healthy, because they contain figures or names.
   */
  private static final List<DiagnosticCode> SHOWN_BELOW =
      List.of(ARCHIVER_WORKS, DiagnosticCode.LAST_BACKUP, BACKUP_VERIFICATION, POOLERS_READY);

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
    status.getClustersList().forEach(cluster -> text.addCluster(status, cluster));
    FleetOverview.findCaveat(status)
        .ifPresent(caveat -> text.lines.add(style.colorize(Tone.UNSETTLED, caveat)));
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
    status.getClustersList().forEach(cluster -> text.addCluster(status, cluster));
    return List.copyOf(text.lines);
  }

  private void addCluster(StatusResponse status, ClusterStatus cluster) {
    ClusterOverview overview = new ClusterOverview(status, cluster);
    lines.add(formatHeadline(overview));
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      lines.add("  takes no writes, and " + overview.describeSource());
    } else if (!ObservedClusterDiagnostics.isObserved(cluster)) {
      lines.add("  " + overview.describeDurability() + describeCommitTime(cluster));
      addRisks(cluster);
    }
    addDiagnostics(cluster, each -> each.getSeverity() != SEVERITY_OK && each.getNodesCount() == 0);
    addDiagnostics(cluster, FAILOVER_READY::matches);
    addDiagnostics(cluster, DiagnosticCode.SITE_READY::matches);
    FailoverOutlook.of(status, cluster)
        .filter(failover -> failover.cause().isEmpty() && !failover.advice().isEmpty())
        .filter(_ ->
            cluster.getPhase() == Phase.PHASE_STEADY && cluster.getFailoverBudget().getPrimaryUp())
        .ifPresent(
            doubt -> lines.add("  %s; %s".formatted(doubt.answer().words(), doubt.advice())));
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

  private void addDiagnostics(ClusterStatus cluster, Predicate<Diagnostic> wanted) {
    cluster.getDiagnosticsList().stream()
        .filter(wanted)
        .forEach(each -> lines.addAll(DiagnosticText.formatForStatus(each, "", style)));
  }

  private String formatHeadline(ClusterOverview overview) {
    ClusterStatus cluster = overview.cluster();
    return String.join(
        "  ",
        style.colorize(Tone.STRONG, cluster.getName()),
        cluster.getPhase() == Phase.PHASE_FOLLOWING
            ? "standby cluster"
            : style.colorize(Writes.of(cluster).describe(cluster))
                + "  "
                + overview.describeEpoch(),
        style.colorize(overview.describeHealth()),
        overview.describePrimary(name -> style.colorize(Tone.STRONG, name)));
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
    NodeOverview overview = new NodeOverview(cluster, node);
    boolean isPrimary = node.getRole() == Role.ROLE_PRIMARY;
    boolean isSilent = node.getState() == NODE_STATE_SILENT;
    return new Cell[] {
      Cell.of(node.getName(), isPrimary ? Tone.STRONG : Tone.PLAIN),
      Cell.of(node.getAddress()),
      Cell.of(overview.describeRole(), isPrimary ? Tone.STRONG : Tone.PLAIN),
      Cell.of(overview.describeState()),
      Cell.ofNumber(formatOrUnknown(node.getTimeline() == 0 ? "" : "" + node.getTimeline())),
      Cell.ofNumber(formatOrUnknown(node.getLsn())),
      Cell.ofNumber(
          formatOrUnknown(node.hasLagBytes() ? Amounts.formatBytes(node.getLagBytes()) : "")),
      Cell.ofNumber(
          formatOrUnknown(node.hasLagMillis() ? Amounts.formatMillis(node.getLagMillis()) : "")),
      Cell.ofNumber(formatOrUnknown(isSilent ? "" : node.getDetails().getServerVersion())),
      Cell.ofNumber(
          formatOrUnknown(isSilent ? "" : formatFreeSpace(node.getDetails().getDisksList()))),
      Cell.of(overview.describeVerdict())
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

  private String formatOrUnknown(String text) {
    return text.isEmpty() ? style.unknownSymbol() : text;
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
