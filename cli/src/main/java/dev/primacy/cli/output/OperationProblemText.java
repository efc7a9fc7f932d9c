package dev.primacy.cli.output;

import dev.primacy.api.v1.OperationProblem;
import dev.primacy.api.v1.OperationProblemKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.wire.EnumMapping;

/** Says what went wrong in an operation, and why a node's data is replaced. */
public final class OperationProblemText {

  private OperationProblemText() {}

  /** Why an operation was aborted, or what went wrong in it. */
  public static String describe(OperationRecord operation) {
    OperationProblem problem = operation.getProblem();
    String primary = operation.getPlanned().getFrom();
    String target = operation.getPlanned().getTo();
    if (!operation.hasProblem()) {
      return (operation.getPlanned().hasSuccessor() ? "the other site" : target)
          + " could not take over";
    }
    return switch (problem.getKind()) {
      case OPERATION_PROBLEM_KIND_OTHER_OPERATION -> "another operation was under way";
      case OPERATION_PROBLEM_KIND_PRIMARY_NOT_HEALTHY ->
          "%s was not healthy: %s".formatted(primary, EnumMapping.toWords(problem.getVerdict()));
      case OPERATION_PROBLEM_KIND_TARGET_NOT_STANDBY -> target + " is no standby";
      case OPERATION_PROBLEM_KIND_TARGET_MUST_NOT_BE_PRIMARY ->
          "the settings of %s forbid its promotion".formatted(target);
      case OPERATION_PROBLEM_KIND_TARGET_NOT_RUNNING ->
          "the agent of %s reported no running standby".formatted(target);
      case OPERATION_PROBLEM_KIND_TARGET_NOT_STREAMING ->
          target.equals(primary)
              ? "too few synchronous standbys were ready"
                  + (operation.getPlanned().hasSuccessor()
                      ? ", or the other site did not stream"
                      : "")
              : "%s did not stream from %s".formatted(target, primary);
      case OPERATION_PROBLEM_KIND_TARGET_NOT_REACHED ->
          "other nodes could not connect to PostgreSQL on %s: check firewall and address"
              .formatted(target);
      case OPERATION_PROBLEM_KIND_TARGET_NOT_SYNC_STANDBY ->
          target + " was not a synchronous standby";
      case OPERATION_PROBLEM_KIND_TARGET_BEHIND ->
          "%s still had %d bytes to replay"
              .formatted(
                  operation.getPlanned().hasSuccessor() ? "the other site" : target,
                  problem.getBytes());
      case OPERATION_PROBLEM_KIND_PAUSED -> "an operator paused the cluster or " + target;
      case OPERATION_PROBLEM_KIND_PROMOTED_BY_HAND ->
          String.join(" ", problem.getNodesList()) + " was promoted by hand during a pause";
      case OPERATION_PROBLEM_KIND_TARGET_LACKS_SLOTS ->
          target
              + " had no usable copy of a logical slot; to see which: primacy switchover --dry-run";
      case OPERATION_PROBLEM_KIND_NEW_WARNING ->
          "a new warning, such as a running backup, came up after the operator had confirmed the switchover";
      case OPERATION_PROBLEM_KIND_RULE_CHANGING -> "synchronous_standby_names was being changed";
      case OPERATION_PROBLEM_KIND_POOLER_NOT_PAUSED ->
          "a pooler was not ready; run primacy check, and if it finds no problem with a pooler, terminate the long transactions on %s"
              .formatted(primary);
      case OPERATION_PROBLEM_KIND_CHECKPOINT_TOO_SLOW ->
          "the checkpoint on %s stalled or took too long".formatted(primary);
      case OPERATION_PROBLEM_KIND_PRIMARY_AGENT_SILENT -> describeSilentAgent(primary);
      case OPERATION_PROBLEM_KIND_TARGET_AGENT_SILENT -> describeSilentAgent(target);
      case OPERATION_PROBLEM_KIND_PRIMARY_NOT_STOPPED -> primary + " did not stop in time";
      case OPERATION_PROBLEM_KIND_PRIMARY_NOT_STOPPED_CLEANLY -> primary + " did not stop cleanly";
      case OPERATION_PROBLEM_KIND_PRIMARY_STOPPED_SLOWLY -> primary + " stopped slowly";
      case OPERATION_PROBLEM_KIND_TARGET_LACKS_WAL ->
          "%s did not receive all that %s wrote".formatted(target, primary);
      case OPERATION_PROBLEM_KIND_SITE_SWITCHOVER -> "the other site has handed the writes over";
      case OPERATION_PROBLEM_KIND_SITE_REPLACED ->
          "this site has stepped down, because an operator has promoted the other one";
      case OPERATION_PROBLEM_KIND_SITE_PROMOTED ->
          "an operator has promoted this site, which may lack the source's last commits";
      case OPERATION_PROBLEM_KIND_MANAGERS_LOST ->
          "the managers were lost, and were recovered without %s"
              .formatted(String.join(" ", problem.getNodesList()));
      case OPERATION_PROBLEM_KIND_UNSPECIFIED, UNRECOGNIZED ->
          "a reason unknown to this version of primacy";
    };
  }

  /** Whether the operation has given a standby cluster its primary. */
  static boolean isFromOtherSite(OperationRecord operation) {
    return isSitePromotion(operation)
        || operation.getProblem().getKind()
            == OperationProblemKind.OPERATION_PROBLEM_KIND_SITE_SWITCHOVER;
  }

  static boolean isStepDown(OperationRecord operation) {
    return operation.getProblem().getKind()
        == OperationProblemKind.OPERATION_PROBLEM_KIND_SITE_REPLACED;
  }

  static boolean isSitePromotion(OperationRecord operation) {
    return operation.getProblem().getKind()
        == OperationProblemKind.OPERATION_PROBLEM_KIND_SITE_PROMOTED;
  }

  private static String describeSilentAgent(String node) {
    return "the agent of %s stopped responding".formatted(node);
  }

  /** Why a node is being rebuilt. */
  static String describe(RebuildReason reason) {
    return switch (reason) {
      case REBUILD_REASON_NO_DATA -> "no data";
      case REBUILD_REASON_DIVERGED -> "diverged";
      case REBUILD_REASON_DIVERGED_BUT_NEEDED ->
          "diverged; too few other nodes hold its commits to risk a rewind";
      case REBUILD_REASON_DRILL -> "it has taken test writes in a disaster recovery drill";
      case REBUILD_REASON_DISCARDED -> "an operator has discarded its data";
      case REBUILD_REASON_MISSED_RECOVERY ->
          "it missed a recovery of the managers or was removed during a clone";
      case REBUILD_REASON_WAL_REMOVED -> "the primary has removed WAL that it needs";
      case REBUILD_REASON_REQUESTED -> "an operator requested it";
      case REBUILD_REASON_UNSPECIFIED, UNRECOGNIZED ->
          "a reason unknown to this version of primacy";
    };
  }
}
