package dev.primacy.core.events;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.units.Amounts;
import java.util.Optional;

/** Says in words what is wrong with a primary. */
public final class VerdictText {

  private VerdictText() {}

  public static String describe(EpochCause cause) {
    NodeId node = cause.node();
    return switch (cause.verdict()) {
      case HEALTHY -> node + " is healthy";
      case CRASHED -> "PostgreSQL on " + node + describeExit(cause);
      case SHUT_DOWN -> "PostgreSQL on " + node + " was shut down";
      case LEASE_EXPIRED -> "PostgreSQL on " + node + " was stopped because its lease had expired";
      case AGENT_SILENT ->
          "the agent of " + describeSilence(cause) + ", but its PostgreSQL answers";
      case CUT_OFF -> "no manager reaches " + node + ", but a standby does";
      case SUSPECTED, UNREACHABLE -> describeSilence(cause);
      case FROZEN -> describeSilence(cause) + ", although its host is up";
      case STORAGE_HUNG ->
          findObservation(cause, Observation.Seen.VOLUME_FAILED)
              .map(seen -> "on " + node + ", " + seen.detail())
              .orElse("commits hang on the disk of " + node);
      case REFUSES_CLIENTS ->
          node
              + " refuses new clients"
              + findObservation(cause, Observation.Seen.LOGIN_FAILED)
                  .map(seen -> ": " + seen.detail())
                  .orElse("");
      case NO_LOCAL_ANSWER ->
          "PostgreSQL on " + node + " does not answer its agent, but answers others";
      case STOPPING -> "PostgreSQL on " + node + " is shutting down";
      case REPLACED_ON_REQUEST -> "an operator wants to replace " + node;
      case BECOMING_PRIMARY -> node + " is becoming primary";
      case STATE_LOST -> node + " has lost its state, or was restored from an older copy";
      case DUPLICATE -> "two agents claim to be " + node;
      case PROMOTION_FAILED ->
          "the promotion of "
              + node
              + " has failed"
              + findObservation(cause, Observation.Seen.LEASE_STOP_REPORTED)
                  .map(_ -> ", because its lease had expired")
                  .orElse("");
      case NOT_FOLLOWED -> "no standby can connect to " + node;
      case DEGRADED ->
          node
              + " is degraded"
              + findObservation(cause, Observation.Seen.MEASURED)
                  .map(first -> ": " + first.detail())
                  .orElse("");
      case UNKNOWN -> "nothing is known of " + node;
    };
  }

  private static String describeExit(EpochCause cause) {
    if (cause.isCrash()) {
      return " has crashed";
    }
    return findObservation(cause, Observation.Seen.CLEAN_STOP_REPORTED).isPresent()
        ? " was shut down"
        : " is down";
  }

  private static String describeSilence(EpochCause cause) {
    return cause.node()
        + findObservation(cause, Observation.Seen.AGENT_SILENT)
            .map(silent -> " has not answered for " + Amounts.formatMillis(silent.millisAgo()))
            .orElse(" does not answer");
  }

  private static Optional<Observation> findObservation(EpochCause cause, Observation.Seen seen) {
    return cause.evidence().stream().filter(one -> one.seen() == seen).findFirst();
  }

  /** Says why the newest epoch has replaced a primary; empty if that was no failover. */
  public static Optional<String> describeFailoverCause(ClusterState state) {
    return state.history().stream()
        .filter(operation ->
            operation.epoch().equals(state.epoch()) && !operation.isRequestedSwitchover())
        .filter(operation ->
            !operation.hasProblem(OperationProblem.Kind.PROMOTED_BY_HAND)
                && !operation.hasProblem(OperationProblem.Kind.SITE_REPLACED)
                && !operation.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER))
        .reduce((_, later) -> later)
        .map(failover ->
            failover.forced().filter(ForcedFailover::isByOperator).isPresent()
                    || failover.hasProblem(OperationProblem.Kind.SITE_PROMOTED)
                ? "an operator has forced it"
                : describe(failover.cause()));
  }
}
