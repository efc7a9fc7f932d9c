package dev.primacy.core.node;

import dev.primacy.core.order.Goal;
import static dev.primacy.core.safeguard.Safeguard.CHECK_HISTORY_BEFORE_ATTACH;
import static dev.primacy.core.safeguard.Safeguard.REBUILD_VOIDS_GRANTS;

import dev.primacy.core.node.LocalEffect.Attach;
import dev.primacy.core.node.LocalEffect.Detach;
import dev.primacy.core.node.LocalEffect.Rewind;
import dev.primacy.core.node.LocalEffect.StartDetached;
import dev.primacy.core.node.LocalEffect.Stop;
import dev.primacy.core.node.NodeControllerResult.Do;
import dev.primacy.core.node.NodeControllerResult.Remember;
import dev.primacy.core.node.NodeControllerResult.Rest;
import dev.primacy.core.node.NodeControllerResult.Why;
import dev.primacy.core.node.ObservedServer.Absent;
import dev.primacy.core.node.ObservedServer.Down;
import dev.primacy.core.node.ObservedServer.Primary;
import dev.primacy.core.node.ObservedServer.Standby;
import dev.primacy.core.node.ObservedServer.Unresponsive;
import dev.primacy.core.node.ObservedServer.Unusable;

/** Decides the next step of a node that is to become a standby, to be stopped or to be rebuilt. */
final class StandbySteps {

  private StandbySteps() {}

  static NodeControllerResult stand(Goal.BeStandby goal, StepContext now) {
    ObservedServer.Upstream wanted =
        new ObservedServer.Upstream(goal.upstream(), goal.grant().applicationName());
    if (now.server() instanceof Unresponsive server
        && server.following().filter(wanted::equals).isPresent()) {
      return new Rest(Why.NO_ANSWER);
    }
    if (!(now.server() instanceof Standby standby)) {
      return detached(now);
    }
    boolean attached = !standby.isDetached();
    if (attached
        && now.facts().incarnation() == now.attachedIncarnation()
        && standby.upstream().filter(wanted::equals).isPresent()) {
      return new Rest(Why.AS_ORDERED);
    }
    if (attached) {
      return new Do(new Detach());
    }
    if (!now.proven()) {
      return new Rest(Why.LEADER_UNPROVEN);
    }
    if (!standby.settled()) {
      return new Rest(Why.REPLAYING);
    }
    // A diverged standby would acknowledge commits that it never receives: see MaxWalEndToFollow.
    // The agent checks this itself, because the data may have changed since its last report.
    if (now.safeguards().isOn(CHECK_HISTORY_BEFORE_ATTACH)
        && !goal.followLimit().includes(standby.end())) {
      return new Rest(Why.DIVERGED);
    }
    long token = goal.grant().number();
    return now.memory().token() == token
        ? new Do(new Attach(wanted, token, goal.followLimit().lineage()))
        : new Remember(now.memory().branding(now.facts().token(), token));
  }

  static NodeControllerResult detached(StepContext now) {
    return switch (now.server()) {
      case Down(boolean attached, _) when attached -> new Do(new Stop());
      case Down _ -> new Do(new StartDetached());
      case Primary _ -> new Do(new Stop());
      case Standby s when !s.isDetached() -> new Do(new Detach());
      case Standby s -> new Rest(s.settled() ? Why.AS_ORDERED : Why.REPLAYING);
      // Without a session, only a start takes away its upstream for certain.
      case Unresponsive server when server.isClosedStandby() -> new Do(new Stop());
      case Unresponsive _ -> new Rest(Why.NO_ANSWER);
      case Absent _ -> new Rest(Why.NO_DATA);
      case Unusable _ -> new Rest(Why.UNUSABLE_DATA);
    };
  }

  static NodeControllerResult stopped(StepContext now) {
    return switch (now.server()) {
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
   */
  static NodeControllerResult rebuild(Goal.Rebuild goal, StepContext now) {
    if (now.memory().rebuilt() >= goal.order()) {
      return detached(now);
    }
    boolean made =
        now.facts().token().isPresent() && now.facts().token().getAsLong() == goal.order();
    if (made && now.isDown()) {
      return new Remember(now.memory().rebuiltBy(goal.order()));
    }
    if (now.server() instanceof Unusable) {
      return new Rest(Why.UNUSABLE_DATA); // unknown content: the agent must not replace it
    }
    if (!now.proven()) {
      return new Rest(Why.LEADER_UNPROVEN);
    }
    if (now.memory().token() != goal.order()) {
      long forgotten =
          now.safeguards().isOn(REBUILD_VOIDS_GRANTS)
              ? goal.highestGrant()
              : now.memory().forgotten();
      return new Remember(now.memory().forgetting(forgotten, now.facts().token(), goal.order()));
    }
    return replace(goal, now);
  }

  /**
   * Tries a rewind for as long as it can succeed, and a clone after that. A rewind copies less than
   * a clone, but does not keep the old data. The clone replaces whatever the rewind left.
   */
  private static NodeControllerResult replace(Goal.Rebuild goal, StepContext now) {
    boolean detached = now.server() instanceof Standby s && s.isDetached();
    boolean pending = now.facts().rewindPending();
    boolean wanted = !goal.cloneOnly() && (pending || now.rewound() != goal.order());
    boolean interrupted =
        pending && now.server() instanceof Absent && now.facts().token().isEmpty();
    if (wanted && (detached || now.isDown() || interrupted)) {
      return new Do(new Rewind(goal.source(), goal.order()));
    }
    return now.hasData() && !now.isDown()
        ? new Do(new Stop())
        : new Do(new LocalEffect.Clone(goal.source(), goal.order()));
  }
}
