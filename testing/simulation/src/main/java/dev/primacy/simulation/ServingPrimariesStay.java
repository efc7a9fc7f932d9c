package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Operation;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.Verdict;
import dev.primacy.simulation.postgres.SimulatedHost;
import java.util.List;

/**
 * Checks I17 in a simulated run: no failover begins while the primary works and the leader can find
 * that out.
 *
 * <p>The leader can know it if it can connect to the server itself, or if most managers can. It can
 * also know it from a standby whose agent it hears, if that standby can connect to the primary or
 * still receives WAL from it.
 */
final class ServingPrimariesStay implements Invariant {

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    // A late proposal may have been right at the time when it was made.
    if (command instanceof ReplicatedCommand.BeginEpoch begin
        && isFromObservation(begin.cause().verdict())
        && before.operation() instanceof Operation.Steady
        && world.scenario().lateProposals() == 0) {
      world.raft().leader().ifPresent(leader -> new Case(world, before, leader).check(begin));
    }
  }

  /**
   * Whether the cause is an observation of the server. A primary that lost its agent's memory, or
   * whose promotion failed, is replaced even if its server works.
   */
  private static boolean isFromObservation(Verdict verdict) {
    return verdict == Verdict.CRASHED
        || verdict == Verdict.UNREACHABLE
        || verdict == Verdict.FROZEN;
  }

  /** One failover. Evidence against it counts only if it has held for a while. */
  private record Case(
      World world, SimulatedHost primary, SimulatedManager leader, long since, long effect) {

    Case(World world, ClusterState before, SimulatedManager leader) {
      this(
          world,
          world.host(before.reigns().getLast().primary()),
          leader,
          world.clock().micros() - patience(before.policy().times()),
          before.policy().times().grace().toNanos() / 1000);
    }

    private static long patience(Policy.Times times) {
      return times.silent().plus(times.grace()).toNanos() / 1000;
    }

    void check(ReplicatedCommand.BeginEpoch begin) {
      boolean serves = primary.isPrimary() && primary.worksSince() <= since;
      if (!serves || leader.worksSince() > since) {
        return;
      }
      // A manager that hears the primary's agent has no reason to connect, and reports no result.
      List<String> reach =
          world.managers().stream()
              .filter(m -> m.worksSince() <= since && isOpen(m.name(), leader.name()))
              .map(SimulatedManager::name)
              .filter(this::isAnswered)
              .toList();
      if (reach.contains(leader.name()) || reach.size() * 2 > world.managers().size()) {
        throw new InvariantViolation(
            ServingPrimariesStay.class, "%s reach it, and yet %s".formatted(reach, begin));
      }
      for (NodeId standby : world.agents().keySet()) {
        if (!standby.equals(primary.id()) && isInTouch(standby)) {
          throw new InvariantViolation(
              ServingPrimariesStay.class, "%s hears from it, and yet %s".formatted(standby, begin));
        }
      }
    }

    private boolean isInTouch(NodeId standby) {
      SimulatedHost host = world.host(standby);
      // The standby's reception counts only for as long as an effect may take. Its agent must be
      // able to report it within that time.
      boolean receives =
          effect > world.scenario().heartbeat() * 3
              && isOpen(standby.name(), primary.id().name())
              && host.heardSince(primary).filter(at -> at <= since).isPresent()
              && host.lastHeard(primary)
                  .filter(at -> world.clock().micros() - at < world.scenario().heartbeat())
                  .isPresent();
      return host.worksSince() <= since
          && !host.isPrimary()
          && world.agent(standby).heardSince(leader) <= since
          && (receives || isAnswered(standby.name()));
    }

    private boolean isAnswered(String from) {
      // The end of another fault can thaw the server, while its frozen host answers nobody.
      return primary.answersSince() <= since
          && world.agent(primary.id()).hostRunsSince() <= since
          && world.network().portOpenSince(primary.id().name()) <= since
          && isOpen(from, primary.id().name());
    }

    private boolean isOpen(String one, String other) {
      return one.equals(other) || world.network().openSince(one, other) <= since;
    }
  }
}
