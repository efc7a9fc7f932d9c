package dev.primacy.core.scenario;

import static java.util.stream.Collectors.joining;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.PrimaryChoice;
import dev.primacy.core.cluster.Reign;
import dev.primacy.core.cluster.ReplicatedCommand;
import java.util.stream.Stream;

/** Formats a command as a line of the log. */
final class LogLine {

  private LogLine() {}

  /**
   * @param after the state after the command was applied
   */
  static String of(ReplicatedCommand command, ClusterState after) {
    return switch (command) {
      case ReplicatedCommand.Register(var node, _, _) -> "Register " + node;
      case ReplicatedCommand.UpdateSettings(var node, _) -> "UpdateSettings " + node;
      case ReplicatedCommand.Bootstrap(var node) -> "Bootstrap " + node;
      case ReplicatedCommand.Bootstrapped _ -> "Bootstrapped";
      case ReplicatedCommand.PrepareSwitchover(var order) ->
          "PrepareSwitchover %s -> %s".formatted(order.from(), order.to());
      case ReplicatedCommand.CancelSwitchover(var problem) -> "CancelSwitchover: " + problem;
      case ReplicatedCommand.StopPrimary(var epoch) -> "StopPrimary " + epoch;
      case ReplicatedCommand.BeginSwitchoverEpoch(var preferred, var problem) ->
          "BeginSwitchoverEpoch for " + preferred + problem.map(p -> ": " + p).orElse("");
      case ReplicatedCommand.BeginEpoch(var epoch, var cause) ->
          "BeginEpoch %s: %s %s".formatted(epoch, cause.node(), cause.verdict());
      case ReplicatedCommand.BeginForcedFailover(var order, var cause) ->
          "BeginForcedFailover %s: %s %s, %s%s%s"
              .formatted(
                  order.epoch(),
                  cause.node(),
                  cause.verdict(),
                  order.to(),
                  order.accepted().map(a -> " for " + a.bytes() + " bytes").orElse(""),
                  order.fromIsDown() ? ", " + order.from() + " is down" : "");
      case ReplicatedCommand.MeasureLoss(_, var primary, var bytes) ->
          "MeasureLoss %s: %d bytes".formatted(primary, bytes);
      case ReplicatedCommand.Choose(var epoch, var choice) ->
          "Choose " + epoch + ": " + say(choice);
      case ReplicatedCommand.Confirm(var epoch, _, _) -> "Confirm " + epoch;
      case ReplicatedCommand.ChangeRule(var rule) -> "ChangeRule " + rule;
      case ReplicatedCommand.ActivateRule _ ->
          "ActivateRule " + after.reigns().getLast().newestRule().rule();
      case ReplicatedCommand.GrantSyncStandby(var node) ->
          "GrantSyncStandby " + after.nodes().grantOf(node).orElseThrow();
      case ReplicatedCommand.OrderRebuild(var node, var reason) ->
          "OrderRebuild " + node + ", " + reason;
      case ReplicatedCommand.ResumeFailovers _ -> "ResumeFailovers";
      case ReplicatedCommand.RemoveNode(var node) -> "RemoveNode " + node;
    };
  }

  private static String say(PrimaryChoice choice) {
    Stream<String> proofs =
        Stream.concat(
            choice.fences().stream().map(f -> f.getClass().getSimpleName() + " " + f.epoch()),
            choice.completeness().stream()
                .map(c -> c.getClass().getSimpleName() + " " + c.epoch()));
    return "%s %s with %s, W %d; %s"
        .formatted(
            choice.origin() == Reign.Origin.REINSTATED ? "reinstate" : "promote",
            choice.candidate(),
            choice.followers(),
            choice.required(),
            proofs.collect(joining(", ")));
  }
}
