package dev.primacy.manager.diagnostics.fitness;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.decision.DegradedPrimary;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.Measurement.Part;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells operators which volume or link is slow, and whether the primary will move because of it.
 */
public record SpeedDiagnostics(ClusterView view) {

  /** Returns the diagnostics of all nodes. */
  public List<Diagnostic> find() {
    List<Diagnostic> found = new ArrayList<>();
    for (NodeId node : view.state().nodes().ids()) {
      if (view.hasAnyStalledVolume(node)) {
        continue; // a stalled volume has a finding of its own
      }
      List<Measurement> degraded = speedOf(node).listDegradedParts(Duration.ZERO);
      if (!degraded.isEmpty()) {
        found.add(describeDegradedNode(node, degraded));
      }
      speedOf(node).measurements().stream()
          .filter(m -> m.isSlow() && !degraded.contains(m) && !isToldByOtherEnd(node, m))
          .forEach(m -> found.add(describeSlowPart(node, m)));
    }
    return found;
  }

  private Diagnostic describeDegradedNode(NodeId node, List<Measurement> degraded) {
    String message = "%s is degraded: %s".formatted(node, describe(node, degraded));
    String repair =
        "have the %s of %s repaired"
            .formatted(degraded.getFirst().part() == Part.VOLUME ? "storage" : "network", node);
    return DegradedPrimary.find(view)
        .filter(primary -> primary.node().equals(node))
        .map(primary ->
            DiagnosticCode.PRIMARY_DEGRADED.createFor(
                node.name(), "the primary " + message, ClientDiagnostics.advise(primary, repair)))
        .orElseGet(() ->
            DiagnosticCode.NODE_DEGRADED.createFor(
                node.name(), message, "it is the last choice for promotion; " + repair));
  }

  private Diagnostic describeSlowPart(NodeId node, Measurement slow) {
    String figures = describe(node, List.of(slow));
    return switch (slow.state()) {
      case DEGRADED ->
          DiagnosticCode.NODE_DEGRADED.createFor(
              node.name(),
              "on %s, %s".formatted(node, figures),
              "either end may be at fault, so this causes no failover; have the network repaired");
      case BUSY ->
          DiagnosticCode.NODE_SLOW.createWithSubject(
              node.name(),
              "is busy: " + figures,
              "load causes no failover; if it lasts, find its source, or raise the host's limits");
      default ->
          DiagnosticCode.NODE_SLOW.createWithSubject(
              node.name(),
              "is slow: " + figures,
              "its load is unknown, so this causes no failover; if the load is low, have the host repaired");
    };
  }

  private String describe(NodeId node, List<Measurement> slow) {
    Stream<String> commit =
        speedOf(node)
            .commit()
            .map(time -> "a commit takes " + Amounts.formatLatency(time))
            .stream();
    return Stream.of(
            slow.stream().map(Measurement::describe),
            compare(node, slow.getFirst().part()).stream(),
            commit)
        .flatMap(sentences -> sentences)
        .collect(Collectors.joining("; "));
  }

  /** Gives the worst figures of the same part on the other nodes. */
  private Optional<String> compare(NodeId node, Part part) {
    List<Measurement> others =
        view.state().nodes().ids().stream()
            .filter(id -> !id.equals(node))
            .flatMap(id -> speedOf(id).list(part).stream())
            .filter(m -> !m.leadsTo(node))
            .toList();
    int loss = others.stream().mapToInt(Measurement::lossPercent).max().orElse(0);
    return others.stream()
        .map(Measurement::time)
        .max(Comparator.naturalOrder())
        .map(Amounts::formatLatency)
        .map(time ->
            part == Part.VOLUME
                ? "the other nodes take up to " + time
                : "links between the other nodes take up to %s and lose %d%%"
                    .formatted(time, loss));
  }

  /**
   * Both ends measure a link. It is shown once, and at the node whose network is degraded if there
   * is one.
   */
  private boolean isToldByOtherEnd(NodeId node, Measurement link) {
    return view.state().nodes().ids().stream()
        .filter(link::leadsTo)
        .anyMatch(other ->
            speedOf(other).measurements().stream()
                .filter(back -> back.leadsTo(node) && back.isSlow())
                .anyMatch(back ->
                    other.compareTo(node) < 0
                        || speedOf(other).listDegradedParts(Duration.ZERO).contains(back)));
  }

  private NodeSpeed speedOf(NodeId node) {
    return view.fitness().speedOf(node);
  }
}
