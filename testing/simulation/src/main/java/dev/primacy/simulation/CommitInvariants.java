package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Completeness;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.Timeline;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;

/**
 * The invariants about commits that the simulator checks. They are the protocol's guarantees to
 * clients that write and read.
 */
final class CommitInvariants {

  private CommitInvariants() {}

  /**
   * I4: every commit acknowledged under W >= 1 is on each node that is chosen and confirmed later.
   */
  static final class NothingAcknowledgedIsLost implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      switch (command) {
        case ReplicatedCommand.Choose _ ->
            lacks(world.chronicle().choices().getLast().held(), world, "chosen", after);
        case ReplicatedCommand.Confirm _ -> {
          SimulationHistory.Chosen chosen = world.chronicle().choices().getLast();
          SimulatedHost host = world.host(chosen.node());
          // If the node has lost or restored its data since, its content is no longer what was
          // confirmed.
          host.wal()
              .filter(_ -> host.losses() == chosen.losses())
              .ifPresent(w -> lacks(SimulationHistory.commits(w), world, "confirmed", after));
        }
        case ReplicatedCommand.Register _,
            ReplicatedCommand.UpdateSettings _,
            ReplicatedCommand.Bootstrap _,
            ReplicatedCommand.Bootstrapped _,
            ReplicatedCommand.BeginEpoch _,
            ReplicatedCommand.BeginForcedFailover _,
            ReplicatedCommand.MeasureLoss _,
            ReplicatedCommand.PrepareSwitchover _,
            ReplicatedCommand.CancelSwitchover _,
            ReplicatedCommand.StopPrimary _,
            ReplicatedCommand.BeginSwitchoverEpoch _,
            ReplicatedCommand.ChangeRule _,
            ReplicatedCommand.ActivateRule _,
            ReplicatedCommand.GrantSyncStandby _,
            ReplicatedCommand.OrderRebuild _,
            ReplicatedCommand.RemoveNode _,
            ReplicatedCommand.ResumeFailovers _ -> {}
      }
    }

    private void lacks(BitSet held, World world, String what, ClusterState after) {
      BitSet missing = (BitSet) world.chronicle().acknowledged().clone();
      missing.andNot(held);
      if (!missing.isEmpty()) {
        throw new InvariantViolation(
            getClass(),
            "%s, %s in epoch %s, lacks the acknowledged commits %s"
                .formatted(after.reigns().getLast().primary(), what, after.epoch(), missing));
      }
    }
  }

  /** I5: after CHOOSE, no earlier primary acknowledges a commit that the chosen node lacks. */
  static final class NothingNewIsAcknowledgedByTheOld implements Invariant {
    @Override
    public void acknowledged(
        World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
      Epoch own = ownEpoch(world, host, record);
      for (SimulationHistory.Chosen later : world.chronicle().choices()) {
        if (promised && own.isBefore(later.epoch()) && !later.held().get(Math.toIntExact(number))) {
          throw new InvariantViolation(
              getClass(),
              "%s of epoch %s acknowledges commit %d, which %s, chosen in epoch %s, lacks"
                  .formatted(host, own, number, later.node(), later.epoch()));
        }
      }
    }
  }

  private static Epoch ownEpoch(World world, SimulatedHost host, SimulatedWalRecord record) {
    return world
        .chronicle()
        .lastReign(host.id(), record)
        .map(SimulationHistory.Chosen::epoch)
        .orElse(Epoch.NONE);
  }

  /**
   * I9: the primary of an older epoch acknowledges nothing written after a newer epoch's CHOOSE.
   */
  static final class OldPrimariesFallSilent implements Invariant {
    @Override
    public void acknowledged(
        World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
      Epoch own = ownEpoch(world, host, record);
      for (SimulationHistory.Chosen later : world.chronicle().choices()) {
        if (promised
            && own.isBefore(later.epoch())
            && later.at() < world.chronicle().writtenAt(number)) {
          throw new InvariantViolation(
              getClass(),
              "%s of epoch %s acknowledges commit %d, written after the CHOOSE of epoch %s"
                  .formatted(host, own, number, later.epoch()));
        }
      }
    }
  }

  /**
   * I6: with W = 0, a failover loses at most the declared bound, plus the WAL that the primary
   * wrote after it was last observed. It can write unobserved for at most the silence allowed to an
   * agent, plus the lease.
   */
  static final class LossStaysInBounds implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (!(command instanceof ReplicatedCommand.Choose c)) {
        return;
      }
      for (Completeness proof : c.choice().completeness()) {
        if (proof instanceof Completeness.FloorHeld held) {
          before.reigns().stream()
              .filter(r -> r.epoch().equals(held.epoch()))
              .forEach(r -> check(world, r.timeline(), after));
        }
      }
    }

    private void check(World world, Timeline timeline, ClusterState after) {
      BitSet held = world.chronicle().choices().getLast().held();
      List<SimulationHistory.Unasked> all = world.chronicle().unasked(timeline);
      Duration unseen =
          after
              .policy()
              .times()
              .silent()
              .plus(after.policy().lease().map(Policy.Lease::length).orElse(Duration.ZERO));
      long silent = unseen.toNanos() / 1000;
      long lost =
          all.stream()
                  .filter(u -> u.at() < all.getLast().at() - silent)
                  .filter(u -> !held.get(Math.toIntExact(u.number())))
                  .count()
              * SimulatedWalRecord.BYTES;
      if (lost > after.policy().lossBoundBytes()) {
        throw new InvariantViolation(
            getClass(),
            "%d bytes, seen and acknowledged on timeline %s, are lost; allowed are %d"
                .formatted(lost, timeline, after.policy().lossBoundBytes()));
      }
    }
  }

  /** I14: a commit that was read on a confirmed primary under W >= 1 never vanishes. */
  static final class NothingReadVanishes implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Choose) {
        BitSet missing = (BitSet) world.chronicle().read().clone();
        missing.andNot(world.chronicle().choices().getLast().held());
        if (!missing.isEmpty()) {
          throw new InvariantViolation(
              getClass(),
              "%s, chosen in epoch %s, lacks what was read: %s"
                  .formatted(after.reigns().getLast().primary(), after.epoch(), missing));
        }
      }
    }
  }

  /** I16: no standby acknowledges WAL that it does not hold. */
  static final class NobodyAcknowledgesWhatItLacks implements Invariant {
    @Override
    public void claimed(
        SimulatedHost primary,
        SimulatedWalRecord wal,
        SimulatedHost standby,
        SimulatedWalRecord held,
        long claimed) {
      if (claimed > wal.end() || wal.upTo(claimed) != held) {
        throw new InvariantViolation(
            getClass(),
            "%s says to %s that it has %d, and has %s where %s is"
                .formatted(standby, primary, claimed, held, wal.upTo(claimed)));
      }
    }
  }
}
