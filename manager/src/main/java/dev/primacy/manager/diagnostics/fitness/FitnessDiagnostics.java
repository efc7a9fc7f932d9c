package dev.primacy.manager.diagnostics.fitness;

import static dev.primacy.manager.diagnostics.DiagnosticCode.COLLATIONS_DIFFER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.INDEXES_AT_RISK;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MISSING_ON_HOST;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NEXT_PRIMARY_UNFIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_UNFIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.TARGET_HAS_DEFECTS;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.ExpectedTakeover;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.Defect.Kind;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.Fitness;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tells operators the {@link Fitness} of the nodes. Most other defects are shown by the findings
 * from which they come.
 */
public record FitnessDiagnostics(ClusterView view) {
  private static final int MAX_FIXES = 10;

  /**
   * The defects that {@link #warnOfTarget} leaves out, because a switchover has more exact warnings
   * for them.
   */
  private static final Set<Kind> SHOWN_ELSEWHERE =
      Set.of(Kind.MISSING_CLIENT_RULE, Kind.ARCHIVE_AT_RISK);

  /** Returns the diagnostics of all nodes. */
  public List<Diagnostic> find() {
    List<Diagnostic> found = new ArrayList<>();
    for (NodeId node : view.state().nodes().ids()) {
      findOtherCollations(node).ifPresent(found::add);
      if (mayBePrimary(node)) {
        findMissingSoftware(node).ifPresent(found::add);
      }
      findUnfitStandby(node).ifPresent(found::add);
    }
    return found;
  }

  /** Returns a warning if the target of a switchover has defects. */
  public static Optional<Diagnostic> warnOfTarget(NodeId target, List<Defect> defects) {
    return Optional.of(defects.stream().filter(d -> !SHOWN_ELSEWHERE.contains(d.kind())).toList())
        .filter(shown -> !shown.isEmpty())
        .map(shown ->
            TARGET_HAS_DEFECTS.createFor(
                target.name(),
                target + " " + Fitness.describe(shown),
                formatFixes(shown).isEmpty()
                    ? "for the remedy: primacy check"
                    : "before applications write there, run " + formatFixes(shown)));
  }

  private Optional<Diagnostic> findOtherCollations(NodeId node) {
    List<Defect> defects = view.fitness().listDefects(node, Kind.COLLATION_MISMATCH);
    if (defects.isEmpty()) {
      return Optional.empty();
    }
    String message = Fitness.describe(defects);
    boolean isLikePrimary =
        view.state()
            .primary()
            .filter(primary -> view.fitness().listDefects(primary).containsAll(defects))
            .isPresent();
    return Optional.of(
        isLikePrimary
            ? INDEXES_AT_RISK.createWithSubject(
                node.name(), message, "on the primary, run " + formatFixes(defects))
            : COLLATIONS_DIFFER.createWithSubject(
                node.name(),
                message,
                "give that host the recorded version, or finish the upgrade of all hosts and then reindex"));
  }

  private Optional<Diagnostic> findMissingSoftware(NodeId node) {
    List<Defect> missing = view.fitness().listDefects(node, Kind.MISSING_SOFTWARE);
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    Diagnostic found =
        MISSING_ON_HOST.createWithSubject(
            node.name(),
            "lacks %s; applications that need this fail there"
                .formatted(Fitness.formatSubjects(missing)),
            "install it on that host");
    return Optional.of(
        missing.stream().allMatch(this::isMissingEverywhere)
            ? DiagnosticCode.toWarning(found)
            : found);
  }

  /**
   * Whether the defect is software that every possible primary lacks. Such software is often a
   * leftover, and a change of primary makes nothing worse.
   */
  private boolean isMissingEverywhere(Defect defect) {
    return defect.kind() == Kind.MISSING_SOFTWARE
        && view.state().nodes().ids().stream()
            .filter(this::mayBePrimary)
            .filter(id -> isPrimary(id) || view.fitness().conditionOf(id).isKnown())
            .allMatch(id -> view.fitness().listDefects(id).contains(defect));
  }

  private Optional<Diagnostic> findUnfitStandby(NodeId node) {
    if (!mayBePrimary(node) || view.hasAnyStalledVolume(node)) {
      return Optional.empty();
    }
    return view.fitness().listNewMajorDefects(node).stream()
        // SpeedDiagnostics reports the defect SLOW.
        .filter(d -> !isMissingEverywhere(d) && d.kind() != Kind.SLOW)
        .map(Defect::kind)
        .min(Comparator.naturalOrder())
        .map(worst ->
            findNextPrimary().equals(Optional.of(node))
                ? NEXT_PRIMARY_UNFIT.createFor(
                    node.name(),
                    "%s would be the next primary, although it %s"
                        .formatted(node, worst.description()),
                    "correct that; to let writes stop instead, give it the tag promotion: must_not")
                : explainUnfitStandby(node, worst));
  }

  private static Diagnostic explainUnfitStandby(NodeId node, Kind worst) {
    Diagnostic unfit =
        STANDBY_UNFIT.createWithSubject(
            node.name(), Diagnostics.LAST_RESORT + ", because it " + worst.description(), "");
    return switch (worst) {
      case DISK_FULL -> Diagnostics.addPossibleCauses(unfit, "disk_full");
      case REFUSES_CLIENTS -> Diagnostics.addPossibleCauses(unfit, "standby_login_fails");
      case DAMAGED_PAGES -> Diagnostics.addPossibleCauses(unfit, "checksum_failures");
      case MISSING_SOFTWARE -> Diagnostics.addPossibleCauses(unfit, "missing_on_host");
      default -> unfit;
    };
  }

  private Optional<NodeId> findNextPrimary() {
    return view.state().isStandbyCluster()
        ? new SitePreflight(view).findNextPrimary()
        : FailoverReadiness.of(view)
            .flatMap(FailoverReadiness::takeover)
            .map(ExpectedTakeover::candidate);
  }

  private boolean isPrimary(NodeId node) {
    return view.state().primary().equals(Optional.of(node));
  }

  private boolean mayBePrimary(NodeId node) {
    return isPrimary(node)
        || (view.state().nodes().mayBePromoted(node)
            && view.runningStandby(node).isPresent()
            && !view.state().isOutOfService(node));
  }

  private static String formatFixes(List<Defect> defects) {
    return defects.stream()
        .map(Defect::fix)
        .filter(fix -> !fix.isEmpty())
        .limit(MAX_FIXES)
        .collect(Collectors.joining("; "));
  }
}
