package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.Severity.SEVERITY_PROBLEM;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodePrefix;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.events.LogLine;
import dev.primacy.wire.EnumMapping;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Derives the diagnostics from the facts in a status. It remembers nothing, so each one ends with
 * its cause.
 */
public final class Diagnostics {
  /** What {@link DiagnosticCode#STANDBY_UNFIT} says of its node. */
  public static final String LAST_RESORT = "is promoted only as a last resort";

  public static final Comparator<Diagnostic> PROBLEMS_FIRST =
      Comparator.comparing(Diagnostic::getSeverity).thenComparing(Diagnostic::getExpected);

  private Diagnostics() {}

  /**
   * Returns the status with its diagnostics. Its clusters may already have some, which need more
   * facts than a status holds.
   *
   * @param nowMillis the time of day
   */
  public static StatusResponse addTo(StatusResponse status, long nowMillis) {
    var certificates =
        status.getCertificatesList().stream()
            .collect(Collectors.groupingBy(CertificateDiagnostics::findCluster));
    List<Diagnostic> general = ManagerDiagnostics.find(status);
    CertificateDiagnostics.addSummary(general, status);
    CertificateDiagnostics.addTo(general, certificates.getOrDefault(Optional.empty(), List.of()));
    StatusResponse.Builder result = status.toBuilder().addAllDiagnostics(merge(general));
    for (ClusterStatus.Builder cluster : result.getClustersBuilderList()) {
      List<Diagnostic> found = ClusterDiagnostics.find(cluster.build(), status, nowMillis);
      CertificateDiagnostics.addTo(
          found, certificates.getOrDefault(Optional.of(cluster.getName()), List.of()));
      if (DiagnosticCode.NEW_CLIENTS_FAIL.isIn(found)) {
        cluster.getFailoverBudgetBuilder().setPrimaryUp(false);
      }
      cluster.clearDiagnostics();
      merge(found)
          .forEach(each -> cluster.addDiagnostics(each.toBuilder().setCluster(cluster.getName())));
    }
    return result.build();
  }

  /** Returns the diagnostics of the managers and of all clusters, problems first. */
  public static List<Diagnostic> listAll(StatusResponse status) {
    return Stream.concat(
            status.getDiagnosticsList().stream(),
            status.getClustersList().stream().flatMap(each -> each.getDiagnosticsList().stream()))
        .sorted(PROBLEMS_FIRST)
        .toList();
  }

  /** Returns whether writes would continue, soon or late, if the primary's host failed now. */
  public static boolean wouldFailoverWork(ClusterStatus cluster, StatusResponse status) {
    return TakeoverDiagnostics.wouldWork(cluster, status.getManagersList());
  }

  public static boolean isProblem(Diagnostic diagnostic) {
    return diagnostic.getSeverity() == SEVERITY_PROBLEM;
  }

  /** Whether this is a problem that routine work does not explain. */
  public static boolean needsOperator(Diagnostic diagnostic) {
    return isProblem(diagnostic) && !diagnostic.getExpected();
  }

  /** Returns {@code problem}, {@code warning}, {@code ok}, or {@code expected} for routine work. */
  public static String formatSeverity(Diagnostic diagnostic) {
    return diagnostic.getExpected() ? "expected" : EnumMapping.toWords(diagnostic.getSeverity());
  }

  /** Returns the message and the remedy as one line. */
  public static String describe(Diagnostic diagnostic) {
    return diagnostic.getMessage()
        + (diagnostic.getRemedy().isEmpty() ? "" : "; " + diagnostic.getRemedy());
  }

  /** Returns the diagnostic with the codes of those that would explain it, the deepest first. */
  public static Diagnostic addPossibleCauses(Diagnostic symptom, String... codes) {
    return symptom.toBuilder().addAllPossibleCauses(List.of(codes)).build();
  }

  /** A message may quote PostgreSQL, whose hints and details have their own lines. */
  static String joinLines(String message) {
    return message.lines().map(String::strip).collect(Collectors.joining("; "));
  }

  static Diagnostic addNodePrefix(Diagnostic rest, NodePrefix prefix, String node) {
    return rest.toBuilder()
        .addNodes(node)
        .setNodePrefix(prefix)
        .setMessage(formatPrefix(prefix, List.of(node)) + rest.getMessage())
        .build();
  }

  /** Returns the beginning of a message about these nodes. */
  static String formatPrefix(NodePrefix prefix, List<String> nodes) {
    if (prefix == NodePrefix.NODE_PREFIX_LABEL) {
      return String.join(", ", nodes) + ": ";
    }
    // With "each of", the singular verb of the message also fits several nodes.
    return (nodes.size() == 1 ? nodes.getFirst() : "each of " + LogLine.joinWithAnd(nodes)) + " ";
  }

  /** Makes one diagnostic of those that differ only in their node. */
  private static List<Diagnostic> merge(List<Diagnostic> found) {
    Map<Diagnostic, List<Diagnostic>> alike =
        found.stream()
            .distinct()
            .sorted(PROBLEMS_FIRST)
            .collect(
                Collectors.groupingBy(
                    Diagnostics::stripNode, LinkedHashMap::new, Collectors.toList()));
    return alike.values().stream().map(Diagnostics::joinNodes).toList();
  }

  /** Undoes {@link #addNodePrefix}, but keeps the kind of prefix. */
  private static Diagnostic stripNode(Diagnostic one) {
    if (!one.hasNodePrefix()) {
      return one;
    }
    int length = formatPrefix(one.getNodePrefix(), one.getNodesList()).length();
    return one.toBuilder().clearNodes().setMessage(one.getMessage().substring(length)).build();
  }

  private static Diagnostic joinNodes(List<Diagnostic> alike) {
    Diagnostic common = stripNode(alike.getFirst());
    if (!common.hasNodePrefix()) {
      return common;
    }
    List<String> nodes = alike.stream().flatMap(each -> each.getNodesList().stream()).toList();
    return common.toBuilder()
        .clearNodePrefix()
        .addAllNodes(nodes)
        .setMessage(formatPrefix(common.getNodePrefix(), nodes) + common.getMessage())
        .build();
  }
}
