package dev.primacy.agent.adoption.othertools;

import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.report.AgentReport;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.Findings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Reports another failover tool that comes back after an adoption. It has its own thread, because
 * reading the command line of a process that hangs may block.
 */
public final class OtherFailoverToolsWatch implements AgentFeature {

  private static final int INTERVAL_SECONDS = 5;

  private final BackgroundTask task = BackgroundTask.create("other-tools");
  private final Findings findings = new Findings();
  private final OtherFailoverTools tools;
  private final BooleanSupplier isManaged;

  public OtherFailoverToolsWatch(Path dataDir, BooleanSupplier isManaged) {
    this.tools = new OtherFailoverTools(dataDir);
    this.isManaged = isManaged;
  }

  @Override
  public void start() {
    task.repeat(
        Duration.ofSeconds(INTERVAL_SECONDS), Duration.ofSeconds(INTERVAL_SECONDS), this::scan);
  }

  void scan() {
    findings.publish(
        "other failover tools",
        isManaged.getAsBoolean()
            ? tools.find().stream().map(OtherFailoverToolsWatch::toFinding).toList()
            : List.of());
  }

  private static ServerFinding toFinding(OtherFailoverTools.Found tool) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_OTHER_FAILOVER_TOOL,
        tool.name(),
        "%s, and two failover tools can make two primaries (split brain)".formatted(tool.problem()),
        "to end that: %s".formatted(tool.remedy()));
  }

  @Override
  public void addDetails(AgentReport report, ServerDetails.Builder details) {
    details.addAllFindings(findings());
  }

  List<ServerFinding> findings() {
    return findings.all();
  }

  @Override
  public void close() {
    task.cancel();
  }
}
