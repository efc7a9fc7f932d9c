package dev.primacy.core.node;

import static dev.primacy.core.safeguard.Safeguard.ASYNC_RULE_NEEDS_LEASE;
import static dev.primacy.core.safeguard.Safeguard.PROMOTE_NEEDS_CHOSEN_POSITION;
import static dev.primacy.core.safeguard.Safeguard.PROMOTE_ONCE_PER_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.RULE_BEFORE_MARKER;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.node.NodeControllerResult.Do;
import dev.primacy.core.node.NodeControllerResult.Remember;
import dev.primacy.core.node.NodeControllerResult.Rest;
import dev.primacy.core.node.NodeControllerResult.Why;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer.Absent;
import dev.primacy.core.report.ObservedServer.Down;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.ObservedServer.Unusable;

/** Decides the next step of a node that is to become, stay or stop being primary. */
final class PrimarySteps {

  private PrimarySteps() {}

  static NodeControllerResult bootstrap(Goal.Bootstrap goal, StepContext context) {
    if (context.memory().token() != goal.token()) {
      return context.hasData()
          ? new Rest(Why.FOREIGN_DATA)
          : new Remember(context.memory().withNextToken(context.facts().token(), goal.token()));
    }
    return switch (context.server()) {
      case Down(boolean attached, _) when attached -> new Do(new Stop());
      // A host that was restored to its state during the bootstrap would otherwise start as a
      // primary, and write WAL that no other node has.
      case Absent _, Down _, Standby _ when !context.proven() -> new Rest(Why.LEADER_UNPROVEN);
      case Absent _, Down _ -> new Do(new CreateDatabaseCluster(goal.token()));
      // The server was restarted as a standby before it became the confirmed primary. No order
      // would promote it, so it is stopped and started as a primary again.
      case Standby _ -> new Do(new Stop());
      case Unusable _ -> new Rest(Why.UNUSABLE_DATA);
      case Unresponsive _ -> new Rest(Why.NO_ANSWER);
      case Primary _ -> new Rest(Why.AS_ORDERED);
    };
  }

  static NodeControllerResult becomePrimary(Goal.BePrimary goal, StepContext context) {
    // An interrupted promotion may have sent WAL of the new timeline to a standby. A second one
    // could write different WAL under the same number and ID (I15), so it needs a new epoch.
    boolean mayPromote =
        goal.origin() == PrimaryEpoch.Origin.PROMOTED
            && (context.memory().attempted().isBefore(goal.epoch())
                || context.aboutToPromote().equals(goal.epoch())
                || context.safeguards().isOff(PROMOTE_ONCE_PER_EPOCH));
    return switch (context.server()) {
      case Primary p when isAsChosen(p, goal) -> loadRuleAndWriteMarker(goal, p, context);
      case Primary _ -> new Do(new Stop());
      case Standby s when mayPromote -> promote(goal, s, context);
      case Standby _
          when goal.origin() == PrimaryEpoch.Origin.PROMOTED
              && goal.epoch().equals(context.memory().attempted()) ->
          new Do(new Stop());
      case Standby _ -> new Rest(Why.NOT_PRIMARY_ANY_MORE);
      case Down(boolean attached, _) when attached -> new Do(new Stop());
      case Down _ when mayPromote -> new Do(new StartDetached());
      case Down _ -> new Rest(Why.NOT_PRIMARY_ANY_MORE);
      // The standby has stopped accepting connections since it was chosen. Only a restart shows
      // where its WAL ends.
      case Unresponsive server when server.isClosedStandby() -> new Do(new Stop());
      case Unresponsive _ -> new Rest(Why.NO_ANSWER);
      case Absent _ -> new Rest(Why.NO_DATA);
      case Unusable _ -> new Rest(Why.UNUSABLE_DATA);
    };
  }

  /**
   * Whether the primary is on the ordered timeline, and holds the position at which it was chosen.
   * PostgreSQL ends recovery at the first damaged record, even before that position.
   */
  private static boolean isAsChosen(Primary primary, Goal.BePrimary goal) {
    return primary.lineage().current().equals(goal.timeline())
        && primary.lineage().contains(goal.from());
  }

  /**
   * Loads the durability rule before it writes the epoch marker. CONFIRM drops all rules of earlier
   * epochs, because the marker shows that W standbys of the new rule hold all earlier WAL. A marker
   * that was acknowledged under an older rule does not show that.
   */
  private static NodeControllerResult loadRuleAndWriteMarker(
      Goal.BePrimary goal, Primary primary, StepContext context) {
    boolean asLoaded =
        primary.hasLoaded(goal.number())
            && primary.standbyNames().equals(goal.rule().formatStandbyNames());
    boolean marked = !primary.marker().isBefore(goal.epoch());
    if (!asLoaded && (context.safeguards().isOn(RULE_BEFORE_MARKER) || marked)) {
      if (lacksLease(goal, context)) {
        return new Rest(Why.NO_LEASE);
      }
      if (lacksWatchdog(goal, context)) {
        return new Rest(Why.NO_WATCHDOG);
      }
      return new Do(new LoadRule(goal.number(), goal.rule()));
    }
    if (!marked && !context.markerBegun()) {
      return new Do(new WriteMarker(goal.epoch(), context.node(), goal.decision()));
    }
    return new Rest(marked ? Why.AS_ORDERED : Why.MARKER_UNACKNOWLEDGED);
  }

  static NodeControllerResult prepareSwitchover(Goal.PrepareSwitchover goal, StepContext context) {
    NodeControllerResult asPrimary = becomePrimary(goal.primaryGoal(), context);
    boolean due =
        context.server() instanceof Primary p
            && p.checkpointed() < goal.checkpoint()
            && context.facts().stop().checkpoint() != LocalFacts.CheckpointStage.WRITING
            && asPrimary.equals(new Rest(Why.AS_ORDERED));
    return due
        ? new Do(new LocalEffect.Checkpoint(goal.checkpoint(), goal.drainsIfBusy()))
        : asPrimary;
  }

  /** Stops the primary without losing WAL. {@link Goal.Stopped} does not wait for standbys. */
  static NodeControllerResult stopPrimary(Goal.StopPrimary goal, StepContext context) {
    LocalEffect stop =
        goal.drain().<LocalEffect>map(LocalEffect.Drain::new).orElse(new LocalEffect.StopCleanly());
    return switch (context.server()) {
      case Primary _ -> new Do(stop);
      case Down(boolean attached, _) when attached -> new Rest(Why.NO_ANSWER);
      case Down _, Standby _ -> new Rest(Why.AS_ORDERED);
      // A signal also reaches a server that is too busy to answer.
      case Unresponsive _ when context.facts().stop().shutdown().isEmpty() -> new Do(stop);
      case Unresponsive _ -> new Rest(Why.NO_ANSWER);
      case Absent _ -> new Rest(Why.NO_DATA);
      case Unusable _ -> new Rest(Why.UNUSABLE_DATA);
    };
  }

  /**
   * A rule with W = 0 acknowledges commits as soon as it is loaded. Without a lease, the managers
   * may already count this primary as fenced.
   */
  private static boolean lacksLease(Goal.BePrimary goal, StepContext context) {
    return goal.needsLease()
        && goal.rule().isAsync()
        && !context.leased()
        && context.safeguards().isOn(ASYNC_RULE_NEEDS_LEASE);
  }

  /**
   * Once the rule is loaded, the managers forget the older ones and rely on its watchdog. If none
   * is armed, they see that in the report and send a rule without one.
   */
  private static boolean lacksWatchdog(Goal.BePrimary goal, StepContext context) {
    return goal.rule().isAsync()
        && goal.watchdog().isPresent()
        && !goal.watchdog().equals(context.facts().watchdog());
  }

  private static NodeControllerResult promote(
      Goal.BePrimary goal, Standby standby, StepContext context) {
    if (!standby.isDetached()) {
      return new Do(new Detach());
    }
    if (!context.proven()) {
      return new Rest(Why.LEADER_UNPROVEN);
    }
    if (!standby.settled()) {
      return new Rest(Why.REPLAYING);
    }
    // The node was promoted since the choice: by hand, or by an agent that has lost the memory of
    // it. No timeline number may be used twice (I15), or begin elsewhere than logged (I18).
    if (goal.from().timeline().isBelow(standby.end().timeline())) {
      return new Rest(Why.PROMOTION_FAILED);
    }
    // Completeness was proven for the position in CHOOSE. Data that were restored or damaged since
    // may end before it, and lack acknowledged commits.
    if (context.safeguards().isOn(PROMOTE_NEEDS_CHOSEN_POSITION)
        && !standby.lineage().holds(standby.end(), goal.from())) {
      return new Rest(Why.BELOW_CHOICE);
    }
    if (lacksLease(goal, context)) {
      // The lease is needed before the promotion, because the new rule applies from the first
      // commit.
      return new Rest(Why.NO_LEASE);
    }
    if (!context.memory().attempted().equals(goal.epoch())) {
      return new Remember(context.memory().withAttemptedEpoch(goal.epoch()));
    }
    return new Do(new Promote(goal.timeline(), goal.number(), goal.rule(), goal.skipped()));
  }
}
