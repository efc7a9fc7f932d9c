package dev.primacy.core.node;

import static dev.primacy.core.safeguard.Safeguard.CHECK_HISTORY_BEFORE_ATTACH;
import static dev.primacy.core.safeguard.Safeguard.REBUILD_VOIDS_GRANTS;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.node.NodeControllerResult.Do;
import dev.primacy.core.node.NodeControllerResult.Remember;
import dev.primacy.core.node.NodeControllerResult.Rest;
import dev.primacy.core.node.NodeControllerResult.Why;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Absent;
import dev.primacy.core.report.ObservedServer.Down;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.ObservedServer.Unusable;
import java.util.Optional;

/** Decides the next step of a node that is to become a standby, to be stopped or to be rebuilt. */
final class StandbySteps {

  private StandbySteps() {}

  static NodeControllerResult becomeStandby(Goal.BeStandby goal, StepContext context) {
    ObservedServer.Upstream wanted = ObservedServer.Upstream.of(goal);
    if (context.server() instanceof Unresponsive server
        && server.following().filter(wanted::equals).isPresent()) {
      return new Rest(Why.NO_ANSWER);
    }
    if (!(context.server() instanceof Standby standby)) {
      return ensureDetached(context);
    }
    boolean attached = !standby.isDetached();
    if (attached
        && context.facts().incarnation() == context.attachedIncarnation()
        && standby.upstream().filter(wanted::equals).isPresent()) {
      return new Rest(Why.AS_ORDERED);
    }
    if (attached) {
      return new Do(new Detach());
    }
    if (!context.proven()) {
      return new Rest(Why.LEADER_UNPROVEN);
    }
    if (!standby.settled()) {
      return new Rest(Why.REPLAYING);
    }
    // A diverged standby would acknowledge commits that it never receives: see MaxWalEndToFollow.
    // The agent checks this itself, because the data may have changed since its last report.
    if (context.safeguards().isOn(CHECK_HISTORY_BEFORE_ATTACH)
        && !goal.followLimit().includes(standby.end())) {
      return new Rest(Why.DIVERGED);
    }
    long token = goal.grant().number();
    return context.memory().token() == token
        ? new Do(new Attach(wanted, token, goal.followLimit().lineage()))
        : new Remember(context.memory().withNextToken(context.facts().token(), token));
  }

  /** Streams from the source until the standby holds all its WAL, and then detaches again. */
  static NodeControllerResult catchUp(Goal.CatchUp goal, StepContext context) {
    if (goal.source().isPresent()
        && context.server() instanceof Unresponsive server
        && server.isCatchingUp()) {
      return new Rest(Why.NO_ANSWER);
    }
    if (goal.source().isEmpty() || !(context.server() instanceof Standby standby)) {
      return ensureDetached(context);
    }
    Goal.CatchUp.Source source = goal.source().get();
    if (standby.lineage().holds(standby.end(), source.end())) {
      return ensureDetached(context);
    }
    ObservedServer.Upstream wanted = ObservedServer.Upstream.forCatchUp(source.address());
    if (standby.upstream().equals(Optional.of(wanted))) {
      return new Rest(Why.REPLAYING);
    }
    if (!standby.isDetached() || !standby.settled()) {
      return ensureDetached(context);
    }
    if (!context.proven()) {
      return new Rest(Why.LEADER_UNPROVEN);
    }
    return source.lineage().contains(standby.end())
        ? new Do(new Attach(wanted, context.facts().token().orElse(0), source.lineage()))
        : new Rest(Why.DIVERGED);
  }

  static NodeControllerResult ensureDetached(StepContext context) {
    return switch (context.server()) {
      case Down(boolean attached, _) when attached -> new Do(new Stop());
      case Down _ -> new Do(new StartDetached());
      case Primary _ -> new Do(new Stop());
      case Standby s when !s.isDetached() -> new Do(new Detach());
      case Standby s -> new Rest(s.settled() ? Why.AS_ORDERED : Why.REPLAYING);
      // The agent cannot connect to this standby, so only a restart detaches it for certain.
      case Unresponsive server when server.isClosedStandby() -> new Do(new Stop());
      case Unresponsive _ -> new Rest(Why.NO_ANSWER);
      case Absent _ -> new Rest(Why.NO_DATA);
      case Unusable _ -> new Rest(Why.UNUSABLE_DATA);
    };
  }

  static NodeControllerResult ensureStopped(StepContext context) {
    return switch (context.server()) {
      case Down(boolean attached, _) when !attached -> new Rest(Why.AS_ORDERED);
      case Down _, Primary _, Standby _, Unresponsive _ -> new Do(new Stop());
      case Absent _ -> new Rest(Why.NO_DATA);
      case Unusable _ -> new Rest(Why.UNUSABLE_DATA);
    };
  }

  /**
   * Replaces the node's data. The copy may hold less than the node has acknowledged, so the agent
   * voids its grants. It saves that first: after a crash in between, the new data would otherwise
   * pass for the old.
   *
   * <p>The order stays in force until the managers let the node stream. If the new data cannot
   * start, the rebuild counts as unfinished again, and a clone completes it.
   */
  static NodeControllerResult rebuild(Goal.Rebuild goal, StepContext context) {
    boolean failed = context.facts().rebuild().failed();
    if (context.memory().rebuilt() >= goal.order()) {
      return failed
          ? new Remember(context.memory().withCompletedRebuild(goal.order() - 1))
          : ensureDetached(context);
    }
    boolean made =
        context.facts().token().isPresent() && context.facts().token().getAsLong() == goal.order();
    if (made && !failed && context.isDown()) {
      return new Remember(context.memory().withCompletedRebuild(goal.order()));
    }
    if (context.server() instanceof Unusable) {
      return new Rest(Why.UNUSABLE_DATA); // unknown content: the agent must not replace it
    }
    if (!context.proven()) {
      return new Rest(Why.LEADER_UNPROVEN);
    }
    if (context.memory().token() != goal.order()) {
      long highestVoidGrant =
          context.safeguards().isOn(REBUILD_VOIDS_GRANTS)
              ? goal.highestGrant()
              : context.memory().replaced().highestVoidGrant();
      return new Remember(
          context
              .memory()
              .withVoidedGrants(highestVoidGrant, context.facts().token(), goal.order()));
    }
    return rewindOrClone(goal, context);
  }

  /**
   * Tries a rewind for as long as it can succeed, and a clone after that. A rewind copies less than
   * a clone, but does not keep the old data. The clone replaces whatever the rewind left.
   */
  private static NodeControllerResult rewindOrClone(Goal.Rebuild goal, StepContext context) {
    boolean detached = context.server() instanceof Standby s && s.isDetached();
    boolean pending = context.facts().rebuild().rewindPending();
    boolean wanted =
        !goal.cloneOnly()
            && !context.facts().rebuild().failed()
            && (pending || context.rewound() != goal.order());
    boolean interrupted =
        pending && context.server() instanceof Absent && context.facts().token().isEmpty();
    if (wanted && (detached || context.isDown() || interrupted)) {
      return new Do(new Rewind(goal.source(), goal.order()));
    }
    return context.hasData() && !context.isDown()
        ? new Do(new Stop())
        : new Do(new LocalEffect.Clone(goal.source(), goal.order()));
  }
}
