package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.NoActionReason;
import java.util.Optional;
import java.util.Set;

/** Says why the managers take no further action, and what an operator can do about it. */
public final class NoActionText {
  /** The reasons for which an operator may have to force a failover. */
  private static final Set<NoActionReason> NEEDS_OPERATOR =
      Set.of(
          NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT,
          NoActionReason.NO_ACTION_REASON_OLD_PRIMARY_NOT_FENCED,
          NoActionReason.NO_ACTION_REASON_CANDIDATES_INCOMPLETE,
          NoActionReason.NO_ACTION_REASON_LOSS_BEYOND_ACCEPTED);

  private NoActionText() {}

  /** Returns the line for the log and for {@code explain}; empty if there is no problem. */
  public static String describe(NoActionReason reason, String cluster) {
    String repair = describeRepair(reason, cluster);
    return describeCause(reason) + (repair.isEmpty() ? "" : "; " + repair);
  }

  static Optional<String> findRemedy(NoActionReason reason, String cluster) {
    return NEEDS_OPERATOR.contains(reason)
        ? Optional.of(
            "writes probably fail until this is solved; to see what is missing: primacy explain "
                + cluster)
        : Optional.of(describeRepair(reason, cluster)).filter(repair -> !repair.isEmpty());
  }

  /** Returns why the managers take no further action; empty if there is no problem. */
  static String describeCause(NoActionReason reason) {
    return switch (reason) {
      case NO_ACTION_REASON_NOTHING_TO_DO,
          NO_ACTION_REASON_PRIMARY_HEALTHY,
          NO_ACTION_REASON_UNSPECIFIED,
          UNRECOGNIZED ->
          "";
      case NO_ACTION_REASON_SUPERSEDED ->
          "other managers have taken over this cluster, and its agents no longer obey the managers that answered here";
      case NO_ACTION_REASON_PRIMARY_SUSPECTED ->
          "the primary may have failed; there is no failover until the managers and standbys that watch it agree and the fault has lasted long enough";
      case NO_ACTION_REASON_AGENT_SILENT_DATABASE_ANSWERS ->
          "no failover: the primary's agent is silent, but its database answers";
      case NO_ACTION_REASON_STANDBY_HEARS_PRIMARY ->
          "no failover: no manager reaches the primary, but a standby does";
      case NO_ACTION_REASON_PRIMARY_NO_LOCAL_ANSWER ->
          "no failover: the primary does not answer its agent, but it answers others";
      case NO_ACTION_REASON_WAITING_FOR_POOLERS ->
          "the poolers let open transactions end before the primary stops";
      case NO_ACTION_REASON_WRITING_CHECKPOINT ->
          "the primary writes a checkpoint for a switchover, and still takes writes";
      case NO_ACTION_REASON_WAITING_FOR_CHECKPOINT ->
          "the primary prepares for its stop, and still takes writes";
      case NO_ACTION_REASON_WAITING_FOR_PRIMARY_TO_STOP -> "the old primary is being stopped";
      case NO_ACTION_REASON_WAITING_FOR_TARGET ->
          "waiting until the preferred new primary is ready";
      case NO_ACTION_REASON_NODE_CLAIMED_TWICE ->
          "no failover: two agents claim to be the same node, so the managers trust neither";
      case NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT ->
          "the primary has failed, but no standby can safely replace it";
      case NO_ACTION_REASON_FAILOVER_DID_NOT_HELP ->
          "no failover: the previous primary was just replaced for a fault too, so load may be the cause";
      case NO_ACTION_REASON_DEGRADED_PRIMARY_KEPT ->
          "no failover: the primary has a fault but still runs, and failover.when_degraded is false";
      case NO_ACTION_REASON_PAUSED -> "the cluster is paused, so there is no failover";

      case NO_ACTION_REASON_TOO_MANY_FAILOVERS ->
          "the primary has failed again; after several failovers in a row, the next failover is delayed so that the primary can come back";
      case NO_ACTION_REASON_OBSERVING ->
          "the cluster is only observed, so Primacy does not fail over";
      case NO_ACTION_REASON_FOLLOWING ->
          "a standby cluster gets a primary only when an operator promotes it";
      case NO_ACTION_REASON_SITE_REPLACED ->
          "the other site was promoted to replace this one, so this site takes no writes; it keeps its data";
      case NO_ACTION_REASON_WAITING_FOR_OTHER_SITE ->
          "waiting until an agent has asked whether the other site was promoted";
      case NO_ACTION_REASON_ADOPTING -> "the adoption waits until every node is ready";
      case NO_ACTION_REASON_NO_NODE_TO_BOOTSTRAP -> "no agent has joined yet";
      case NO_ACTION_REASON_BOOTSTRAPPING -> "the first primary is being created";
      case NO_ACTION_REASON_WAITING_FOR_CANDIDATES ->
          "waiting until standbys have disconnected from the old primary";
      case NO_ACTION_REASON_OLD_PRIMARY_NOT_FENCED ->
          "no standby is promoted yet, because the old primary is not fenced: it may still acknowledge commits";
      case NO_ACTION_REASON_WAITING_FOR_LEASE ->
          "waiting until the old primary's lease has expired";
      case NO_ACTION_REASON_WAITING_FOR_FENCE_COMMAND ->
          "waiting until the fence command confirms that the old primary's host is off";
      case NO_ACTION_REASON_FENCE_COMMAND_FAILED ->
          "no standby is promoted, because the fence command has failed and the old primary may still acknowledge commits";
      case NO_ACTION_REASON_CANDIDATES_INCOMPLETE ->
          "no standby is promoted, because no reachable node is known to hold every acknowledged commit";
      case NO_ACTION_REASON_LOSS_BEYOND_ACCEPTED ->
          "no standby is promoted, because more WAL would be lost than the operator agreed to lose, or another node holds more WAL";
      case NO_ACTION_REASON_ONLY_EXCLUDED_NODES_ARE_COMPLETE ->
          "no standby is promoted, because only nodes with promotion: must_not hold every acknowledged commit, and no other can fetch their WAL";
      case NO_ACTION_REASON_CATCHING_UP ->
          "the next primary first fetches the WAL that it lacks from another standby";
      case NO_ACTION_REASON_WAITING_FOR_BETTER_CHOICE ->
          "waiting briefly, because another node may be a better new primary";
      case NO_ACTION_REASON_WAITING_FOR_OLD_PRIMARY ->
          "waiting for another node that holds more WAL, or can be a synchronous standby of the new primary";
      case NO_ACTION_REASON_OLD_PRIMARY_NEEDED_AS_STANDBY ->
          "no standby is promoted for some minutes, because too few standbys are left to acknowledge a new primary's commits, and the old primary could then need a clone";
      case NO_ACTION_REASON_PROMOTING -> "the chosen node is being promoted";
      case NO_ACTION_REASON_WAITING_FOR_FIRST_COMMIT ->
          "waiting for the first commit of the new primary";
      case NO_ACTION_REASON_NEW_PRIMARY_NOT_FOLLOWED ->
          "the new primary runs, but no other node can connect to it, so writes wait";
      case NO_ACTION_REASON_WAITING_FOR_RULE ->
          "waiting until the primary has loaded the new synchronous_standby_names";
      case NO_ACTION_REASON_WAITING_FOR_BARRIER ->
          "waiting until the standbys in the new synchronous_standby_names have caught up";
      case NO_ACTION_REASON_TOO_FEW_SYNC_STANDBYS ->
          "fewer synchronous standbys than the policy requires";
    };
  }

  private static String describeRepair(NoActionReason reason, String cluster) {
    return switch (reason) {
      case NO_ACTION_REASON_SUPERSEDED ->
          "if the other managers still run, stop the ones that answered here, and empty only their manager.data_dir; otherwise: primacy managers recover";
      case NO_ACTION_REASON_AGENT_SILENT_DATABASE_ANSWERS -> "restart that agent";
      case NO_ACTION_REASON_STANDBY_HEARS_PRIMARY -> "check the managers' network";
      case NO_ACTION_REASON_PRIMARY_NO_LOCAL_ANSWER ->
          "for the cause that its agent reports: primacy check " + cluster;
      case NO_ACTION_REASON_SITE_REPLACED ->
          "to follow the other site, see: primacy site follow %1$s --source THE_OTHER_FILE --dry-run; to take the writes back instead: primacy site promote %1$s --force --dry-run"
              .formatted(cluster);
      case NO_ACTION_REASON_NODE_CLAIMED_TWICE -> "stop the wrong one";
      case NO_ACTION_REASON_NO_NODE_TO_BOOTSTRAP ->
          "start the agents: systemctl start primacy-agent";
      case NO_ACTION_REASON_FENCE_COMMAND_FAILED -> "the log of the leading manager says why";
      case NO_ACTION_REASON_ONLY_EXCLUDED_NODES_ARE_COMPLETE ->
          "remove the tag promotion: must_not on one of those nodes, then: primacy reload";
      case NO_ACTION_REASON_OLD_PRIMARY_NEEDED_AS_STANDBY ->
          "start the old primary's host or another standby; if it is lost for good, add a node, and let its clone begin with: primacy failover %s --to NODE"
              .formatted(cluster);
      case NO_ACTION_REASON_CATCHING_UP -> "if this lasts, its PostgreSQL log says why";
      case NO_ACTION_REASON_NEW_PRIMARY_NOT_FOLLOWED ->
          "open its port in the firewall, correct its certificate if primacy check says so, or promote another node: primacy failover %s --to NODE"
              .formatted(cluster);
      case NO_ACTION_REASON_TOO_FEW_SYNC_STANDBYS ->
          "wait for new standbys to catch up, and start or repair any others";
      default -> "";
    };
  }
}
