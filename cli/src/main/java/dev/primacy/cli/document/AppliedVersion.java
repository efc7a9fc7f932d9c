package dev.primacy.cli.document;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_BEHIND;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_REFUSED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_RULE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_SETTING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ServerDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** Waits until the nodes that answer have applied a version of the configuration, or refused it. */
record AppliedVersion(ManagerClient managers, String cluster, long version) {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final long SILENT_MILLIS = 3000;
  private static final Set<ServerFindingKind> NOT_APPLIED =
      Set.of(
          SERVER_FINDING_KIND_CONFIGURATION_REFUSED,
          SERVER_FINDING_KIND_CONFIGURATION_BEHIND,
          SERVER_FINDING_KIND_UNREADABLE_SETTING,
          SERVER_FINDING_KIND_UNREADABLE_RULE);

  /**
   * Returns a line for each node that does not use the version, unless it is known to be silent.
   */
  List<String> await(List<String> silentNodes) {
    try {
      ClusterStatus status =
          new AwaitedStatus(managers, cluster, TIMEOUT)
              .pollUntil(
                  "the nodes to apply the change",
                  this::isExpected,
                  now -> now.getNodesList().stream().noneMatch(this::isExpected));
      return status.getDiagnosticsList().stream()
          .filter(each -> ServerDiagnostics.hasKind(each, NOT_APPLIED))
          .filter(each -> !silentNodes.containsAll(each.getNodesList()))
          .map(Diagnostics::describe)
          .toList();
    } catch (CommandFailure e) {
      return List.of(
          "the change is made; to see which nodes have applied it: primacy status " + cluster);
    }
  }

  private boolean isExpected(NodeStatus node) {
    return node.getDetails().hasConfigurationVersion()
        && node.getDetails().getConfigurationVersion() < version
        && node.getReportedMillisAgo() < SILENT_MILLIS
        && !node.getAgentPaused()
        && !node.getObserved()
        && node.getDetails().getFindingsList().stream().noneMatch(this::isRefusal);
  }

  private boolean isRefusal(ServerFinding finding) {
    return finding.getKind() == SERVER_FINDING_KIND_CONFIGURATION_REFUSED
        && Long.parseLong(finding.getOther()) >= version;
  }
}
