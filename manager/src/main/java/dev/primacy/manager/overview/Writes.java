package dev.primacy.manager.overview;

import static dev.primacy.manager.diagnostics.DiagnosticCode.CLIENT_PROBE_PENDING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.CLIENT_PROBE_REFUSED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.COMMITS_WAIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NEW_CLIENTS_FAIL;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_DEGRADED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_REPLACED;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.Phase;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The answers to the question whether writes work. The first that applies is given. */
public enum Writes {
  ELSEWHERE("takes no writes", Rating.NEUTRAL, SITE_REPLACED),
  FAIL("writes fail", Rating.BAD, NO_PRIMARY),
  HANG("writes hang", Rating.BAD, COMMITS_WAIT),
  NO_NEW_CLIENTS("new clients cannot write", Rating.BAD, NEW_CLIENTS_FAIL),
  UNKNOWN("writes unknown", Rating.UNSETTLED, PRIMARY_IN_DOUBT),
  NOT_CHECKED(
      "writes are not checked", Rating.UNSETTLED, CLIENT_PROBE_REFUSED, CLIENT_PROBE_PENDING),
  SLOW("writes are slow", Rating.UNSETTLED, PRIMARY_DEGRADED),
  WORK_AT_DATABASE("writes work at the database", Rating.UNSETTLED),
  WORK("writes work", Rating.GOOD);

  private final String words;
  private final Rating rating;

  @SuppressWarnings("ImmutableEnumChecker") // List.of() is immutable
  private final List<DiagnosticCode> causes;

  Writes(String words, Rating rating, DiagnosticCode... causes) {
    this.words = words;
    this.rating = rating;
    this.causes = List.of(causes);
  }

  public static Writes of(ClusterStatus cluster) {
    return Arrays.stream(values())
        .filter(each -> each.findCause(cluster).isPresent() || each.followsFromFacts(cluster))
        .findFirst()
        .orElse(WORK);
  }

  private boolean followsFromFacts(ClusterStatus cluster) {
    Durability rule = cluster.getDurability();
    boolean isObserved = ObservedClusterDiagnostics.isObserved(cluster);
    return switch (this) {
      case ELSEWHERE -> cluster.getPhase() == Phase.PHASE_FOLLOWING;
      case HANG -> rule.getSyncStandbysCount() < rule.getRequired();
      case UNKNOWN -> !isObserved && !cluster.getFailoverBudget().getPrimaryUp();
      case NOT_CHECKED -> isObserved;
      case WORK_AT_DATABASE ->
          cluster.getPoolersList().stream().anyMatch(pooler -> !pooler.getProblem().isEmpty());
      case FAIL, NO_NEW_CLIENTS, SLOW, WORK -> false;
    };
  }

  /** Returns the diagnostic that has the details of this answer. */
  public Optional<Diagnostic> findCause(ClusterStatus cluster) {
    return cluster.getDiagnosticsList().stream()
        .filter(found -> causes.stream().anyMatch(code -> code.matches(found)))
        .findFirst();
  }

  /** Returns the answer. It is not red if routine work has caused it. */
  public Statement describe(ClusterStatus cluster) {
    boolean isRoutine = findCause(cluster).filter(Diagnostic::getExpected).isPresent();
    return new Statement(isRoutine ? Rating.UNSETTLED : rating, words);
  }

  /** Whether new clients can commit; empty if that is not known. */
  public Optional<Boolean> areTaken() {
    return switch (this) {
      case ELSEWHERE, FAIL, HANG, NO_NEW_CLIENTS -> Optional.of(false);
      case UNKNOWN, NOT_CHECKED -> Optional.empty();
      case SLOW, WORK_AT_DATABASE, WORK -> Optional.of(true);
    };
  }
}
