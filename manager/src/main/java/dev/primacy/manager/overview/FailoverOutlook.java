package dev.primacy.manager.overview;

import static dev.primacy.manager.diagnostics.DiagnosticCode.CLUSTER_OBSERVED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_DELAYED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IMPOSSIBLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_SLOW;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_TIME_UNKNOWN;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_ON_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NEXT_PRIMARY_UNFIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_READY;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The answer to the question whether a failover would work.
 *
 * @param cause the diagnostic that has the details
 * @param advice what to type if there is no such diagnostic
 */
public record FailoverOutlook(Statement answer, Optional<Diagnostic> cause, String advice) {

  static final String IMPOSSIBLE = "no failover possible";
  private static final String IN_DOUBT = "a failover may not work now";

  /** The first code that is found counts. */
  private static final List<Map.Entry<DiagnosticCode, String>> ANSWERS =
      List.of(
          Map.entry(NO_LEADER, IMPOSSIBLE),
          Map.entry(CLUSTER_OBSERVED, IMPOSSIBLE),
          Map.entry(SITE_NOT_READY, "not ready for a promotion"),
          Map.entry(SITE_READY, "ready for a promotion"),
          Map.entry(FAILOVER_IMPOSSIBLE, "a failover would not work"),
          Map.entry(MANAGERS_ON_PRIMARY, IN_DOUBT),
          Map.entry(NEXT_PRIMARY_UNFIT, "the next primary is unfit"),
          Map.entry(FAILOVER_DELAYED, "a failover would wait"),
          Map.entry(FAILOVER_SLOW, "a failover would be slow"),
          Map.entry(FAILOVER_IN_DOUBT, IN_DOUBT),
          Map.entry(FAILOVER_TIME_UNKNOWN, "a failover may be slow"),
          Map.entry(FAILOVER_READY, "ready for a failover"));

  /** Returns empty if the cluster has no primary to replace. */
  public static Optional<FailoverOutlook> of(StatusResponse status, ClusterStatus cluster) {
    List<Diagnostic> found =
        Stream.concat(status.getDiagnosticsList().stream(), cluster.getDiagnosticsList().stream())
            .toList();
    if (PauseDiagnostics.isPaused(cluster)) {
      Optional<Diagnostic> pause =
          found.stream()
              .filter(each -> DiagnosticCode.PAUSED.matches(each) && each.getNodesCount() == 0)
              .findFirst();
      return Optional.of(
          new FailoverOutlook(new Statement(Rating.UNSETTLED, IMPOSSIBLE), pause, ""));
    }
    return ANSWERS.stream()
        .flatMap(answer ->
            found.stream()
                .filter(answer.getKey()::matches)
                .map(cause ->
                    new FailoverOutlook(
                        new Statement(Rating.of(cause), answer.getValue()),
                        Optional.of(cause),
                        "")))
        .findFirst()
        .or(() -> doubt(cluster));
  }

  /** Without this answer, a reader would assume that a failover would work. */
  private static Optional<FailoverOutlook> doubt(ClusterStatus cluster) {
    if (cluster.getPrimary().isEmpty() || cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      return Optional.empty();
    }
    boolean isSteady = cluster.getPhase() == Phase.PHASE_STEADY;
    return Optional.of(
        new FailoverOutlook(
            new Statement(
                Rating.UNSETTLED, isSteady ? IN_DOUBT : "a change of primary is under way"),
            Optional.empty(),
            "for details: primacy %s %s"
                .formatted(isSteady ? "check" : "explain", cluster.getName())));
  }
}
