package dev.primacy.core.cluster;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Creates every command in several variants, of which some fit a given state and some do not. */
final class Commands {

  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final NodeId LATE_NODE = new NodeId("c");
  private static final NodeId UNKNOWN_NODE = new NodeId("x");
  private static final OperationProblem LATE =
      OperationProblem.ofStop(OperationProblem.Kind.PRIMARY_NOT_STOPPED, "archiver");

  static final PostgresConfiguration WITH_SOURCE =
      PostgresConfiguration.NONE.withSource(new SourceSettings(List.of("far:1"), false, "slot"));

  private Commands() {}

  static List<ReplicatedCommand> of(ClusterState state) {
    List<ReplicatedCommand> commands = new ArrayList<>();
    for (NodeId node : List.of(A, B)) {
      commands.add(new ReplicatedCommand.Register(node, NodeSettings.forAddress(node + ":1")));
    }
    for (NodeId node : List.of(A, B, UNKNOWN_NODE)) {
      commands.add(
          new ReplicatedCommand.UpdateSettings(node, NodeSettings.forAddress(node + ":2")));
      commands.add(new ReplicatedCommand.Bootstrap(node));
      commands.add(new ReplicatedCommand.GrantSyncStandby(node));
      commands.add(
          new ReplicatedCommand.OrderRebuild(
              node, RebuildReason.DIVERGED, RebuildJustification.NEVER_ACKNOWLEDGED));
    }
    commands.add(new ReplicatedCommand.Bootstrapped(42));
    state.history().forEach(r -> commands.add(new ReplicatedCommand.MeasureLoss(r.id(), A, 7)));
    commands.add(new ReplicatedCommand.ResumeFailovers());
    commands.add(new ReplicatedCommand.RemoveNode(B));
    Pauses.Pause pause = new Pauses.Pause("an operator", "", 0, OptionalLong.empty());
    commands.add(new ReplicatedCommand.BeginPause(Optional.empty(), pause));
    commands.add(new ReplicatedCommand.BeginPause(Optional.of(B), pause));
    commands.add(new ReplicatedCommand.ResumeNode(B, false));
    commands.add(new ReplicatedCommand.ResumeCluster(Optional.empty()));
    commands.add(new ReplicatedCommand.ChangeConfiguration(Policy.ASYNC, WITH_SOURCE));
    sites(state, commands);
    for (long number : List.of(state.epoch().number(), state.epoch().number() + 1)) {
      for (NodeId to : List.of(A, B, UNKNOWN_NODE)) {
        commands.add(forced(new Epoch(number), A, to));
        commands.add(forced(new Epoch(number), B, to));
      }
    }
    for (NodeId node : List.of(A, B)) {
      NodeId other = node.equals(A) ? B : A;
      commands.add(
          new ReplicatedCommand.PrepareSwitchover(new Switchover(node, other, "an operator")));
      commands.add(new ReplicatedCommand.BeginSwitchoverEpoch(node, Optional.of(LATE)));
    }
    commands.add(
        new ReplicatedCommand.PrepareSwitchover(new Switchover(A, UNKNOWN_NODE, "an operator")));
    commands.add(new ReplicatedCommand.BeginSwitchoverEpoch(UNKNOWN_NODE, Optional.empty()));
    commands.add(new ReplicatedCommand.CancelSwitchover(LATE));
    adoption(commands);
    epochs(state, commands);
    rules(state, commands);
    return commands;
  }

  private static ReplicatedCommand forced(Epoch epoch, NodeId from, NodeId to) {
    ForcedFailover order =
        new ForcedFailover(
            epoch,
            from,
            to,
            true,
            Optional.of(new ForcedFailover.Accepted(9, Optional.empty())),
            "an operator");
    return new ReplicatedCommand.BeginForcedFailover(
        order, new EpochCause(from, Verdict.UNREACHABLE, List.of()));
  }

  private static void epochs(ClusterState state, List<ReplicatedCommand> commands) {
    long now = state.epoch().number();
    for (long number = Math.max(0, now - 1); number <= now + 2; number++) {
      Epoch epoch = new Epoch(number);
      commands.add(new ReplicatedCommand.StopPrimary(epoch));
      commands.add(
          new ReplicatedCommand.BeginEpoch(epoch, new EpochCause(A, Verdict.CRASHED, List.of())));
      commands.add(new ReplicatedCommand.Confirm(epoch, Lineage.FIRST, List.of()));
      choices(state).forEach(choice -> commands.add(new ReplicatedCommand.Choose(epoch, choice)));
    }
  }

  private static List<PrimaryChoice> choices(ClusterState state) {
    List<PrimaryChoice> choices = new ArrayList<>();
    for (NodeId candidate : List.of(A, B, UNKNOWN_NODE)) {
      for (PrimaryEpoch.Origin origin :
          List.of(PrimaryEpoch.Origin.PROMOTED, PrimaryEpoch.Origin.REINSTATED)) {
        for (int required = 0; required <= 1; required++) {
          choices.add(choice(state, candidate, origin, List.of(), required));
          NodeId other = candidate.equals(A) ? B : A;
          choices.add(choice(state, candidate, origin, List.of(other), required));
        }
      }
    }
    choices.add(choice(state, A, PrimaryEpoch.Origin.PROMOTED, List.of(UNKNOWN_NODE), 1));
    return choices;
  }

  private static PrimaryChoice choice(
      ClusterState state,
      NodeId candidate,
      PrimaryEpoch.Origin origin,
      List<NodeId> followers,
      int required) {
    List<FencingEvidence> fences =
        state.primaryEpochs().stream()
            .<FencingEvidence>map(r ->
                r.primary().equals(candidate) && origin == PrimaryEpoch.Origin.REINSTATED
                    ? new FencingEvidence.SelfChosen(r.epoch(), candidate)
                    : new FencingEvidence.AgentConfirmed(r.epoch(), r.primary()))
            .toList();
    List<Completeness> completeness = new ArrayList<>();
    for (PrimaryEpoch old : state.primaryEpochs()) {
      completeness.add(new Completeness.FinalPosition(old.epoch(), candidate, old.start()));
      if (required == 0) { // so that a few steps lead to a loss that can be measured
        completeness.add(
            new Completeness.LossAccepted(
                old.epoch(), candidate, Optional.empty(), 9, "an operator"));
      }
    }
    return new PrimaryChoice(
        candidate,
        origin,
        Texts.at("1:100"),
        Lineage.FIRST,
        fences,
        completeness,
        List.of(),
        followers,
        required,
        origin == PrimaryEpoch.Origin.PROMOTED ? state.timelines().last() + 1 : 1,
        7);
  }

  private static void rules(ClusterState state, List<ReplicatedCommand> commands) {
    commands.add(new ReplicatedCommand.ChangeRule(DurabilityRule.NONE_REQUIRED));
    commands.add(
        new ReplicatedCommand.ChangeRule(
            DurabilityRule.NONE_REQUIRED,
            Optional.of(Duration.ofSeconds(5)),
            Duration.ofSeconds(40),
            List.of(B)));
    commands.add(new ReplicatedCommand.ChangeRule(DurabilityRule.anyOf(1, List.of())));
    List<SyncStandbyGrant> current =
        state.nodes().byId().values().stream().flatMap(n -> n.grant().stream()).toList();
    current.forEach(
        a -> commands.add(new ReplicatedCommand.ChangeRule(DurabilityRule.anyOf(1, List.of(a)))));
    commands.add(new ReplicatedCommand.ChangeRule(DurabilityRule.anyOf(2, current)));
    SyncStandbyGrant never = new SyncStandbyGrant(B, 99);
    commands.add(new ReplicatedCommand.ChangeRule(DurabilityRule.anyOf(1, List.of(never))));
    commands.add(new ReplicatedCommand.ActivateRule(999, Optional.empty()));
    for (PrimaryEpoch primaryEpoch : state.primaryEpochs()) {
      for (LoggedDurabilityRule rule : primaryEpoch.rules()) {
        commands.add(new ReplicatedCommand.ActivateRule(rule.number(), Optional.empty()));
        commands.add(
            new ReplicatedCommand.ActivateRule(
                rule.number(), Optional.of(new LoggedDurabilityRule.Floor.At(Texts.at("1:50")))));
      }
    }
  }

  private static void adoption(List<ReplicatedCommand> commands) {
    commands.add(new ReplicatedCommand.Release(Optional.of(A)));
    commands.add(
        new ReplicatedCommand.Register(LATE_NODE, NodeSettings.forAddress("c:1"), false, true, 1));
    commands.add(new ReplicatedCommand.NodeAdopted(LATE_NODE));
    commands.add(
        new ReplicatedCommand.BeginAdoption(
            new Adoption(A, 43, Timeline.FIRST, 99, List.of(B), List.of(), "an operator", true)));
    for (NodeId other : List.of(A, B, LATE_NODE)) {
      commands.add(
          new ReplicatedCommand.BeginAdoption(
              new Adoption(
                  A, 43, Timeline.FIRST, 99, List.of(other), List.of(), "an operator", false)));
      commands.add(
          new ReplicatedCommand.Adopted(Lineage.FIRST, Lsn.ZERO, List.of(other), List.of(), 3));
    }
  }

  private static void sites(ClusterState state, List<ReplicatedCommand> commands) {
    commands.add(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(A, A, "an operator", OptionalLong.of(7))));
    commands.add(new ReplicatedCommand.HandOver(Texts.lsn(100)));
    for (Epoch epoch : List.of(state.epoch(), state.epoch().next())) {
      commands.add(
          new ReplicatedCommand.StepDown(epoch, Texts.timeline(12).asSitePromotion(false), true));
      commands.add(new ReplicatedCommand.TakeWritesBack(epoch, 22));
    }
    commands.add(new ReplicatedCommand.FollowSource(List.of(Texts.lsn(90))));
    for (NodeId node : List.of(A, UNKNOWN_NODE)) {
      commands.add(new ReplicatedCommand.ChooseStandbyLeader(node, 42));
      commands.add(new ReplicatedCommand.CompleteRebuild(node));
      commands.add(new ReplicatedCommand.BeginDrill(new SiteDrill(node, 5499)));
      commands.add(new ReplicatedCommand.EndDrill());
      for (Epoch epoch : List.of(state.epoch(), state.epoch().next())) {
        commands.add(
            new ReplicatedCommand.PromoteSite(
                epoch, node, Lineage.FIRST, Texts.lsn(100), 3, true, false));
      }
    }
  }
}
