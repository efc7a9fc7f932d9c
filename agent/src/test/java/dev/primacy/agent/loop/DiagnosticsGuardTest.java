package dev.primacy.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DiagnosticsGuardTest {

  @Test
  void aBugKeepsTheFactsAndDefectsAndPromisesNoFailoverWithoutLoss() {
    AgentReport report =
        new AgentReport(
            new NodeId("a"),
            NodeSettings.forAddress("a"),
            new Incarnation(1, 1),
            MemoryBuilder.aMemory().build(),
            FactsBuilder.facts(new ObservedServer.Down(false)).build(),
            new MonoTime(0));
    var full =
        new HostCondition(List.of(Defect.of(Defect.Kind.DISK_FULL)), List.of(), List.of(), false);
    DiagnosticsGuard guard = new DiagnosticsGuard();
    guard.addDiagnostics(
        report,
        made ->
            new DiagnosticsGuard.Diagnosed(
                made.with(made.facts().withCondition(full)), ServerDetails.getDefaultInstance()));

    var sent =
        guard.addDiagnostics(
            report,
            _ -> {
              throw new IllegalStateException("an odd name");
            });

    assertThat(sent.report().server()).isEqualTo(report.server());
    assertThat(sent.report().facts().condition().defects()).isEqualTo(full.defects());
    assertThat(sent.report().facts().condition().lostAtFailover()).isNotEmpty();
    assertThat(sent.details().getFindings(0).getCause()).contains("an odd name");
  }
}
