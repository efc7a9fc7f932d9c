package dev.primacy.agent.metrics;

import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.metrics.AgentMetric;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.Findings;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reports the agent's background tasks as findings and metrics. */
public final class TaskReport implements AgentFeature {

  private final TaskSupervisor tasks;
  private final Findings findings = new Findings();

  public TaskReport(TaskSupervisor tasks) {
    this.tasks = tasks;
  }

  @Override
  public void addDetails(AgentReport report, ServerDetails.Builder details) {
    details.addAllFindings(collectFindings(report.server(), System.nanoTime()));
  }

  /**
   * Returns a finding for each task that keeps failing, and logs the changes. While the server does
   * not answer, the tasks would only repeat that.
   */
  public List<ServerFinding> collectFindings(ObservedServer server, long nowNanos) {
    findings.publish(
        "its background tasks",
        tasks.listStatuses(nowNanos).stream()
            .filter(BackgroundTask.Status::keepsFailing)
            .filter(_ -> !(server instanceof ObservedServer.Unresponsive))
            .map(TaskReport::toFinding)
            .toList());
    return findings.all();
  }

  private static ServerFinding toFinding(BackgroundTask.Status task) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_TASK_FAILS,
        task.name(),
        "the agent's %s keeps failing (%s); the agent keeps trying"
            .formatted(describeWork(task.name()), task.cause().lines().findFirst().orElse("")),
        "for details, type on that host: journalctl -t primacy-agent");
  }

  /**
   * Describes a task in general words, because operators do not know the names of tasks. The
   * metrics have those names.
   */
  private static String describeWork(String task) {
    if (task.contains("slot")) {
      return "work on replication slots";
    }
    return task.matches("(archive|backlog|history|trial).*")
        ? "work on the WAL archive"
        : "routine work";
  }

  public void setGauges(GaugeReadings page) {
    Map<String, Integer> failures = new TreeMap<>();
    Map<String, Long> seconds = new TreeMap<>();
    for (BackgroundTask.Status task : tasks.listStatuses(System.nanoTime())) {
      failures.merge(task.name(), task.failures(), Math::max);
      seconds.merge(task.name(), task.running().toSeconds(), Math::max);
    }
    failures.values().removeIf(count -> count == 0);
    seconds.values().removeIf(count -> count <= 0);
    failures.forEach((name, count) -> page.set(AgentMetric.TASK_FAILURES, (long) count, name));
    seconds.forEach((name, count) -> page.set(AgentMetric.TASK_RUNNING, count, name));
  }
}
