package dev.primacy.manager.diagnostics;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.ViewBuilder.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.core.availability.WriteEvidence;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.manager.overview.Writes;
import dev.primacy.manager.status.ClusterStatusMapper;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A primary that the managers keep, but that shows no commit, is not said to take writes. */
final class WriteDoubtTest {

  private final ClusterBuilder cluster =
      aCluster(Policies.standbys(1))
          .withPrimary("a")
          .withStandby("b")
          .facts(
              "a",
              f -> f.condition(HostCondition.UNKNOWN.withClientProbe(ClientProbeResult.SUCCEEDED)));

  @Test
  void eachLackOfEvidenceHasItsOwnReason() {
    assertThat(find()).isEmpty();
    cluster.facts("a", f -> f.condition(HostCondition.UNKNOWN));
    assertThat(describe()).contains("no result of a test commit");
    cluster.primary(p -> p.commitWaits(3001));
    assertThat(describe()).contains("a commit was still waiting");
    cluster.sees("a", new ObservedServer.Unresponsive("no answer"));
    assertThat(describe()).contains("does not answer its agent").doesNotContain("systemctl");
    cluster.given(view -> view.judged(Verdict.AGENT_SILENT));
    cluster.silent("a", 12_000);
    assertThat(describe()).contains("last reported 12.0 s ago", "systemctl restart primacy-agent");
  }

  @Test
  void aDoubtReplacesTheClaimThatCommitsWork() {
    assertThat(DiagnosticCode.PRIMARY_SERVES.isIn(show().getDiagnosticsList())).isTrue();

    cluster.primary(p -> p.commitWaits(3001));

    assertThat(Writes.of(show())).isEqualTo(Writes.UNKNOWN);
    assertThat(DiagnosticCode.PRIMARY_SERVES.isIn(show().getDiagnosticsList())).isFalse();
  }

  /** Otherwise one outage would raise two critical alerts. */
  @Test
  void aKnownCauseReplacesTheDoubt() {
    cluster.primary(p -> p.commitWaits(3001));

    assertThat(show(DiagnosticCode.COMMITS_WAIT.create("no standby", "wait")).getDiagnosticsList())
        .map(Diagnostic::getCode)
        .contains("commits_wait")
        .doesNotContain("primary_in_doubt");
  }

  private Optional<Diagnostic> find() {
    return new WriteDoubt(new WriteEvidence(cluster.view(), NOW)).find();
  }

  private String describe() {
    return Diagnostics.describe(find().orElseThrow());
  }

  private ClusterStatus show(Diagnostic... others) {
    ClusterStatus.Builder facts =
        ClusterStatusMapper.write(cluster.view(), Optional.empty(), Map.of()).toBuilder()
            .addAllDiagnostics(List.of(others));
    find().ifPresent(facts::addDiagnostics);
    return Diagnostics.addTo(StatusResponse.newBuilder().addClusters(facts).build(), 0)
        .getClusters(0);
  }
}
