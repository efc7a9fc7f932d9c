package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.NodeState.NODE_STATE_DOWN;
import static dev.primacy.manager.diagnostics.DiagnosticCode.DURABILITY_REDUCED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_WAIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POLICY_PENDING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_SERVES;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SITE_REPLACED;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.wire.EnumMapping;
import java.util.List;

/** Decides whether a managed cluster takes writes now, and with the configured durability. */
final class PrimaryDiagnostics {
  private PrimaryDiagnostics() {}

  static void addTo(List<Diagnostic> found, ClusterStatus cluster, boolean hasLeader) {
    // Only a leader waits for something; a former one may still have its last reason.
    NoActionReason reason =
        hasLeader && !PauseDiagnostics.isPaused(cluster)
            ? cluster.getWaiting()
            : NoActionReason.NO_ACTION_REASON_UNSPECIFIED;
    String waiting = NoActionText.describeCause(reason);
    String remedy =
        NoActionText.findRemedy(reason, cluster.getName())
            .orElse("if this lasts, see: primacy explain " + cluster.getName());
    if (reason == NoActionReason.NO_ACTION_REASON_SITE_REPLACED) {
      found.add(SITE_REPLACED.create(waiting, remedy));
      return;
    }
    if (!cluster.getFailoverBudget().getPrimaryUp()) {
      boolean isInDoubt = isInDoubt(cluster, hasLeader);
      if (PauseDiagnostics.isPaused(cluster) && !isInDoubt) {
        remedy =
            "if nobody works on the servers, end the pause: primacy resume " + cluster.getName();
      }
      found.add(
          (isInDoubt ? PRIMARY_IN_DOUBT : NO_PRIMARY)
              .create(
                  waiting.isEmpty() ? describeOutage(cluster, isInDoubt) : waiting,
                  cluster.hasCommitWait() ? remedy : addLastResort(remedy, cluster)));
    } else if (cluster.getWaiting() == NoActionReason.NO_ACTION_REASON_WRITING_CHECKPOINT) {
      found.add(DiagnosticCode.SWITCHOVER_PENDING.create(waiting, ""));
    } else if (cluster.getPhase() != Phase.PHASE_STEADY) {
      found.add(
          MANAGERS_WAIT.create(
              waiting.isEmpty() ? "a switchover is being prepared" : waiting, remedy));
    } else if (!cluster.hasCommitWait()) {
      found.add(
          waiting.isEmpty()
              ? PRIMARY_SERVES.create(cluster.getPrimary() + " is primary, and commits work", "")
              : MANAGERS_WAIT.create(waiting, remedy));
    }
    if (cluster.hasCommitWait()) {
      found.add(StalledCommitDiagnostics.create(cluster));
    }
    addPolicy(found, cluster);
  }

  static String addLastResort(String remedy, ClusterStatus cluster) {
    return cluster.getLastResort().isEmpty() ? remedy : remedy + "; " + cluster.getLastResort();
  }

  private static boolean isInDoubt(ClusterStatus cluster, boolean hasLeader) {
    return (cluster.getPhase() == Phase.PHASE_STEADY
            || cluster.getPhase() == Phase.PHASE_PREPARING_SWITCHOVER)
        && switch (cluster.getVerdict()) {
          case VERDICT_UNKNOWN, VERDICT_SUSPECTED, VERDICT_DUPLICATE, VERDICT_STATE_LOST ->
              cluster.getNodesList().stream()
                  .noneMatch(node ->
                      node.getName().equals(cluster.getPrimary())
                          && node.getState() == NODE_STATE_DOWN);
          case VERDICT_UNREACHABLE -> !hasLeader; // this manager may be the one that is cut off
          default -> false;
        };
  }

  private static String describeOutage(ClusterStatus cluster, boolean isInDoubt) {
    if (isInDoubt) {
      return WriteDoubt.describe(
          cluster.getPrimary(),
          WriteDoubt.describeAge(
              NodeStatuses.find(cluster, cluster.getPrimary())
                  .filter(NodeStatus::hasReportedMillisAgo)
                  .map(NodeStatus::getReportedMillisAgo)));
    }
    return cluster.getPhase() == Phase.PHASE_STEADY
        ? cluster.getPrimary() + " does not serve as primary, so writes fail"
        : "there is no primary at the moment (%s)"
            .formatted(EnumMapping.toWords(cluster.getPhase()));
  }

  /** Says how the policy in force differs from the configured one. */
  private static void addPolicy(List<Diagnostic> found, ClusterStatus cluster) {
    Durability rule = cluster.getDurability();
    int configured = cluster.getPolicy().getSynchronousStandbys();
    if (cluster.hasPolicy() && !rule.getRule().isEmpty() && rule.getRequired() != configured) {
      boolean isReduced = rule.getRequired() < configured;
      String until =
          isReduced ? "enough standbys have caught up" : "the primary has loaded the change";
      found.add(
          (isReduced ? DURABILITY_REDUCED : POLICY_PENDING)
              .create(
                  "synchronous.standbys is %d, but %d is in force until %s%s"
                      .formatted(
                          configured,
                          rule.getRequired(),
                          PauseDiagnostics.isPaused(cluster) ? "the pause ends" : until,
                          rule.getRequired() == 0
                              ? ", so new commits are only on the primary, and are lost with it"
                              : ""),
                  ""));
    } else if (rule.getLeasePending()) {
      found.add(
          POLICY_PENDING.create(
              "the changed lease (failover.fence, failover.delay) is not in force until the primary confirms it",
              ""));
    }
  }
}
