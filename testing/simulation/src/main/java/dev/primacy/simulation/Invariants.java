package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.OperationRecord;
import dev.primacy.core.cluster.RebuildReason;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.SyncStandbyGrant;
import dev.primacy.core.decision.ClusterView;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.DecisionMaker;
import dev.primacy.core.node.AgentMemory;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.Goal;
import dev.primacy.core.node.LocalEffect;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.node.Order;
import dev.primacy.core.node.OrderStamp;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The protocol's invariants that the simulator checks, with their numbers from {@code
 * docs/design/protocol.md}.
 *
 * <p>Two are not checked here. An epoch in the log grows only by one, by construction. I10 concerns
 * the stream of topology changes, which the simulator does not contain.
 */
final class Invariants {

  private Invariants() {}

  static List<Invariant> all() {
    return List.of(
        new OnePrimaryPerEpoch(),
        new EpochsOnlyGrow(),
        new NothingOfAnOlderEpochChangesTheLog(),
        new PromotedOnlyAsChosen(),
        new AdmissionsAreFresh(),
        new LossIsAsAccepted(),
        new LeasesEndInTime(),
        new CommitInvariants.NothingAcknowledgedIsLost(),
        new CommitInvariants.NothingNewIsAcknowledgedByTheOld(),
        new CommitInvariants.OldPrimariesFallSilent(),
        new CommitInvariants.LossStaysInBounds(),
        new NobodyStopsAPrimaryUnasked(),
        new ServingPrimariesStay(),
        new OrdersAreObeyedInOrder(),
        new PromisesAreDurableFirst(),
        new OperationsEnd(),
        new SameViewSameDecision(),
        new CommitInvariants.NothingReadVanishes(),
        new TimelinesAreUnique(),
        new LateDataAreNotReplaced(),
        new CommitInvariants.NobodyAcknowledgesWhatItLacks());
  }

  /** I1: in one epoch of one generation, at most one node is ever ordered to be primary. */
  static final class OnePrimaryPerEpoch implements Invariant {
    private final SortedMap<OrderStamp, NodeId> told = new TreeMap<>();

    @Override
    public void ordered(NodeId node, Order order) {
      if (order.goal() instanceof Goal.BePrimary goal) {
        OrderStamp epoch = new OrderStamp(order.stamp().generation(), goal.epoch(), 0, 0);
        NodeId other = told.putIfAbsent(epoch, node);
        if (other != null && !other.equals(node)) {
          throw new InvariantViolation(
              getClass(), "%s and %s told to lead epoch %s".formatted(other, node, goal.epoch()));
        }
      }
    }
  }

  /** No standby is cloned for lack of data while its volume is only late. */
  static final class LateDataAreNotReplaced implements Invariant {
    // A rebuild that was begun may have removed the data, even if another goal has followed.
    private final SortedMap<NodeId, Long> begun = new TreeMap<>();
    // Until the first node has a role, its agent cannot tell late data from an unfinished initdb.
    // These data hold no acknowledged commit.
    private final SortedSet<NodeId> founding = new TreeSet<>();

    @Override
    public void remembered(NodeId node, AgentMemory before, AgentMemory after) {
      if (after.goal() instanceof Goal.Rebuild rebuild) {
        begun.put(node, rebuild.order());
      } else if (after.goal() instanceof Goal.Bootstrap) {
        founding.add(node);
      } else if (after.goal() instanceof Goal.BePrimary || after.goal() instanceof Goal.BeStandby) {
        founding.remove(node);
      }
    }

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.OrderRebuild(NodeId node, RebuildReason reason)
          && reason == RebuildReason.NO_DATA
          && world.host(node).losses() == 0
          && world.host(node).byHand().isUnmounted()
          && !founding.contains(node)
          && !(world.agent(node).memory().goal() instanceof Goal.Rebuild)
          && world.agent(node).memory().rebuilt() >= begun.getOrDefault(node, 0L)
          && world.agent(node).memory().token() != 0) {
        throw new InvariantViolation(getClass(), node + " is to be cloned, but has lost nothing");
      }
    }
  }

  /** I2: epochs only grow, in the log and, within a generation, in each agent's state file. */
  static final class EpochsOnlyGrow implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (after.epoch().isBefore(before.epoch())) {
        throw new InvariantViolation(getClass(), before.epoch() + " became " + after.epoch());
      }
    }

    @Override
    public void remembered(NodeId node, AgentMemory before, AgentMemory after) {
      boolean same = after.accepted().generation().equals(before.accepted().generation());
      if (after.born() && same && after.accepted().epoch().isBefore(before.accepted().epoch())) {
        throw new InvariantViolation(
            getClass(),
            "%s promised %s, then %s"
                .formatted(node, before.accepted().epoch(), after.accepted().epoch()));
      }
    }
  }

  /** I3 depends on this: after BEGIN, no report about an older epoch changes the log. */
  static final class NothingOfAnOlderEpochChangesTheLog implements Invariant {
    private final SortedMap<Long, Epoch> epochs = new TreeMap<>();

    @Override
    public void changed(long basis, ClusterState before, ClusterState after) {
      epochs.putIfAbsent(before.revision(), before.epoch());
      Epoch seen = epochs.getOrDefault(basis, before.epoch());
      if (seen.isBefore(before.epoch())) {
        throw new InvariantViolation(
            getClass(),
            "decided in epoch %s, done in %s: %s".formatted(seen, before.epoch(), after));
      }
    }
  }

  /**
   * I3: only the node that the log chose is promoted, and it holds at least the recorded position.
   */
  static final class PromotedOnlyAsChosen implements Invariant {
    @Override
    public void performs(World world, SimulatedAgent agent, LocalEffect effect, LocalFacts before) {
      if (!(effect instanceof LocalEffect.Promote promote)) {
        return;
      }
      Optional<SimulatedWalRecord> wal = agent.host().wal();
      boolean chosen =
          world.chronicle().choices().stream()
              .filter(c -> c.node().equals(agent.node()))
              .filter(c -> c.timeline().equals(promote.timeline()))
              .anyMatch(
                  c -> wal.filter(w -> w.lineage().holds(w.position(), c.from())).isPresent());
      if (!chosen) {
        throw new InvariantViolation(
            getClass(),
            "%s with %s is promoted to %s, and was not chosen with so little"
                .formatted(agent.node(), wal, promote.timeline()));
      }
    }

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Choose c
          && before.reigns().stream()
              .anyMatch(
                  r -> c.choice().fences().stream().noneMatch(f -> f.epoch().equals(r.epoch())))) {
        throw new InvariantViolation(
            getClass(), "chosen without a fence for every reign: " + c.choice());
      }
    }
  }

  /** I4 depends on this: no grant number is ever given twice. */
  static final class AdmissionsAreFresh implements Invariant {
    private long highest;

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      SortedSet<Long> given = new TreeSet<>();
      for (var entry : after.nodes()) {
        Optional<SyncStandbyGrant> now = entry.getValue().grant();
        if (!now.equals(before.nodes().grantOf(entry.getKey()))) {
          now.ifPresent(a -> check(a, given));
        }
      }
      highest = given.isEmpty() ? highest : Math.max(highest, given.last());
    }

    private void check(SyncStandbyGrant grant, SortedSet<Long> given) {
      if (grant.number() <= highest || !given.add(grant.number())) {
        throw new InvariantViolation(getClass(), grant + " is given a second time");
      }
    }
  }

  /**
   * I7: no agent stops a primary that matches its latest order, whatever else is lost. The
   * exception is a primary that acknowledges alone without a valid lease: the lease has expired, or
   * the last agent crashed before it had saved the lease.
   */
  static final class NobodyStopsAPrimaryUnasked implements Invariant {
    @Override
    public void performs(World world, SimulatedAgent agent, LocalEffect effect, LocalFacts before) {
      if (effect instanceof LocalEffect.Stop
          && before.server() instanceof ObservedServer.Primary p
          && agent.memory().goal() instanceof Goal.BePrimary goal
          && goal.timeline().equals(p.lineage().current())
          && !agent.hasOutlivedLease()
          && !(p.standbyNames().isEmpty() && p.loaded().isEmpty() && agent.lacksLease())) {
        throw new InvariantViolation(
            getClass(), agent.node() + " stops the primary that it is to be");
      }
    }
  }

  /**
   * I8 and I12: no agent returns to an order below one that it accepted, or from before its birth.
   */
  static final class OrdersAreObeyedInOrder implements Invariant {
    @Override
    public void remembered(NodeId node, AgentMemory before, AgentMemory after) {
      boolean old = after.accepted().index() <= after.birth();
      if (after.born() && old && !(after.goal() instanceof Goal.Enrol)) {
        throw new InvariantViolation(
            getClass(), "%s obeys, from before its birth, %s".formatted(node, after));
      }
      if (before.born() && after.born() && after.accepted().isBefore(before.accepted())) {
        throw new InvariantViolation(
            getClass(),
            "%s accepted %s, then %s".formatted(node, before.accepted(), after.accepted()));
      }
    }
  }

  /** I8 depends on this: an agent reports and does only what its state file already contains. */
  static final class PromisesAreDurableFirst implements Invariant {
    @Override
    public void reported(SimulatedAgent agent, AgentReport report) {
      check(agent, report.memory());
    }

    @Override
    public void performs(World world, SimulatedAgent agent, LocalEffect effect, LocalFacts before) {
      check(agent, agent.memory());
    }

    private void check(SimulatedAgent agent, AgentMemory memory) {
      if (!memory.equals(agent.stateFile())) {
        throw new InvariantViolation(
            getClass(),
            "%s goes by %s, and its state file says %s"
                .formatted(agent.node(), memory, agent.stateFile()));
      }
    }
  }

  /** I11: every operation ends. */
  static final class OperationsEnd implements Invariant {
    @Override
    public void ended(World world) {
      boolean open =
          world.raft().state().history().stream()
              .anyMatch(r -> r.outcome() == OperationRecord.Outcome.UNDER_WAY);
      if (open) {
        throw new InvariantViolation(
            getClass(), "under way forever: " + world.raft().state().history());
      }
    }
  }

  /** I13: the same view gives the same decision. */
  static final class SameViewSameDecision implements Invariant {
    private int asked;

    @Override
    public void decided(SimulatedManager manager) {
      if (++asked % 128 != 0) {
        return;
      }
      ClusterView view = manager.controller().view(manager.now());
      Decision one = DecisionMaker.decide(view);
      Decision other = DecisionMaker.decide(manager.controller().view(manager.now()));
      if (!one.equals(other)) {
        throw new InvariantViolation(getClass(), one + " and " + other);
      }
    }
  }

  /** I15: no two ordered promotions take the same timeline number. */
  static final class TimelinesAreUnique implements Invariant {
    private final SortedMap<Integer, SimulatedHost> begun = new TreeMap<>();

    @Override
    public void promoted(SimulatedHost host, SimulatedWalRecord first) {
      SimulatedHost other = begun.putIfAbsent(first.timeline().number(), host);
      if (other != null) {
        throw new InvariantViolation(
            getClass(),
            "timeline %s of %s begins anew on %s".formatted(first.timeline(), other, host));
      }
    }
  }
}
