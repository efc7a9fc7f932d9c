package dev.primacy.agent.loop;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.Findings;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a report go out although a bug keeps its diagnostics from being put together. All nodes have
 * the same data, so such a bug would otherwise end all agents at once.
 */
public final class DiagnosticsGuard {

  private static final Logger LOGGER = LoggerFactory.getLogger(DiagnosticsGuard.class);

  public record Diagnosed(AgentReport report, ServerDetails details) {}

  private HostCondition last = HostCondition.UNKNOWN;
  private boolean isLogged;

  /**
   * Adds the diagnostics to the report. If they throw, the report keeps the last known defects of
   * the host, and says that the agent could not check what a change of primary would lose.
   */
  public Diagnosed addDiagnostics(
      AgentReport report, Function<AgentReport, Diagnosed> diagnostics) {
    try {
      Diagnosed found = diagnostics.apply(report);
      last = found.report().facts().condition();
      isLogged = false;
      return found;
    } catch (RuntimeException | StackOverflowError bug) {
      ServerFinding finding =
          Findings.problem(
              ServerFindingKind.SERVER_FINDING_KIND_TASK_FAILS,
              "diagnostics",
              "a bug hides the agent's other findings (%s); writes go on, and a failed primary is still replaced"
                  .formatted(FailureText.describe(bug)),
              "please report it, with the output of: journalctl -t primacy-agent");
      if (!isLogged) {
        LOGGER.error("{}", Findings.describe(finding), bug);
        isLogged = true;
      }
      HostCondition known =
          new HostCondition(
              last.defects(),
              last.features(),
              last.clientRules(),
              false,
              NodeSpeed.UNKNOWN,
              List.of("what the agent could not check"),
              ClientProbeResult.PENDING,
              List.of());
      return new Diagnosed(
          report.with(report.facts().withCondition(known)),
          ServerDetails.newBuilder().addFindings(finding).build());
    }
  }
}
