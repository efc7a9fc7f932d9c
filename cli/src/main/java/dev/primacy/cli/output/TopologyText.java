package dev.primacy.cli.output;

import static java.util.stream.Collectors.joining;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.overview.Rating;
import dev.primacy.wire.EnumMapping;
import java.util.ArrayList;
import java.util.List;

/**
 * The output of the {@code topology} command: the primary, its epoch, and the nodes that may serve
 * reads.
 */
public final class TopologyText {

  private TopologyText() {}

  public static List<String> format(List<Topology> clusters, TerminalCapabilities style) {
    Columns columns =
        new Columns(style, "")
            .addHeader("CLUSTER", "EPOCH", "REVISION", "NODE", "ADDRESS", "ROLE", "READS", "LAG");
    for (Topology topology : clusters) {
      topology.getNodesList().forEach(node -> columns.addRow(buildCells(topology, node, style)));
    }
    List<String> lines = new ArrayList<>(columns.render());
    clusters.stream()
        .filter(t -> t.getPhase() == Phase.PHASE_OBSERVING)
        .forEach(t ->
            lines.add(
                "%s is only observed, so applications learn of no new primary; for the real roles: primacy status"
                    .formatted(t.getCluster())));
    return lines;
  }

  private static Cell[] buildCells(
      Topology topology, TopologyNode node, TerminalCapabilities style) {
    boolean isPrimary = node.getRole() == Role.ROLE_PRIMARY;
    return new Cell[] {
      Cell.of(topology.getCluster()),
      Cell.ofNumber("" + topology.getEpoch()),
      Cell.ofNumber("" + topology.getRevision()),
      Cell.of(node.getName()),
      Cell.of(node.getAddress()),
      Cell.of(EnumMapping.toWords(node.getRole()), isPrimary ? Tone.STRONG : Tone.PLAIN),
      Cell.of(node.getMayServeReads() ? "yes" : "no"),
      Cell.ofNumber(
          node.hasLagBytes() ? Amounts.formatBytes(node.getLagBytes()) : style.unknownSymbol())
    };
  }

  /** Returns one line for one change, as {@code --watch} prints it. */
  public static String formatLine(Topology topology, TerminalCapabilities style) {
    String primary =
        topology.hasPrimary()
            ? "primary %s at %s%s"
                .formatted(
                    style.colorize(Tone.STRONG, topology.getPrimary().getNode()),
                    topology.getPrimary().getAddress(),
                    topology.getPrimary().getCertain() ? "" : " (may be replaced)")
            : topology.getPhase() == Phase.PHASE_FOLLOWING
                ? "no primary at this site"
                : "no primary yet";
    String reads =
        topology.getNodesList().stream()
            .filter(TopologyNode::getMayServeReads)
            .filter(node -> node.getRole() != Role.ROLE_PRIMARY)
            .map(TopologyNode::getName)
            .collect(joining(" "));
    return "%s  epoch %d  revision %d  %s  %s  reads (%s)"
        .formatted(
            topology.getCluster(),
            topology.getEpoch(),
            topology.getRevision(),
            style.colorize(
                Tone.of(Rating.of(topology.getPhase())), EnumMapping.toWords(topology.getPhase())),
            primary,
            reads);
  }
}
