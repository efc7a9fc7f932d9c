package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.availability.WriteEvidence;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.Optional;

/** Says that a primary which the managers keep has shown no recent commit. */
public record WriteDoubt(WriteEvidence evidence) {

  public Optional<Diagnostic> find() {
    String explain = "see: primacy explain " + evidence.view().state().id();
    return switch (evidence.judge()) {
      case NO_PRIMARY, COMMITS -> Optional.empty();
      case NO_REPORT ->
          evidence.findAge().filter(age -> age.compareTo(WriteEvidence.MAX_AGE) <= 0).isPresent()
              ? doubt("its agent's reports show no recent commit", explain)
              : doubt(
                  describeAge(evidence.findAge().map(Duration::toMillis)),
                  "type on its host: systemctl restart primacy-agent");
      case NO_ANSWER -> doubt("it does not answer its agent", explain);
      case COMMIT_WAITS -> doubt("at its agent's last report, a commit was still waiting", explain);
      case NO_CLIENT -> doubt("its agent has no result of a test commit", explain);
    };
  }

  /** Says how old the last report of the primary's agent is. */
  static String describeAge(Optional<Long> millis) {
    return millis
        .map(age -> "its agent last reported %s ago".formatted(Amounts.formatMillis(age)))
        .orElse("its agent has not reported to this manager");
  }

  static String describe(String primary, String reason) {
    return "the managers cannot tell whether %s accepts writes: %s".formatted(primary, reason);
  }

  private Optional<Diagnostic> doubt(String reason, String remedy) {
    return evidence
        .view()
        .state()
        .primary()
        .map(primary ->
            DiagnosticCode.PRIMARY_IN_DOUBT.create(
                describe(primary.name(), reason),
                "try a write yourself; if this lasts, " + remedy));
  }
}
