package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.ForcedFailover.Accepted;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedAgent;
import dev.primacy.simulation.cluster.SimulatedManager;
import dev.primacy.simulation.cluster.SimulationHistory;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.operator.SimulatedPauses;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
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
 * <p>Three are not checked here. An epoch in the log grows only by one, by construction. I10
 * concerns the stream of topology changes, which the simulator does not contain. {@code
 * CoreArchitectureTest} checks I13, because one process cannot show what differs between two.
 */
public final class Invariants {

  private Invariants() {}

  public static List<Invariant> all() {
    return List.of(
        new OnePrimaryPerEpoch(),
        new EpochsOnlyGrow(),
        new NothingOfAnOlderEpochChangesTheLog(),
        new PromotedOnlyAsChosen(),
        new GrantsAreFresh(),
        new LossIsAsAccepted(),
        new LeasesEndInTime(),
        new FencedHostsStaySilent(),
        new ShutdownsEnd(),
        new DrainsAreFinal(),
        new SwitchoversKeepTheirTime(),
        new SlotsKeepNeededWal(),
        new SlotsMoveOn(),
        new ConsumersSkipNothing(),
        new ProvenPromotionsKeepSlots(),
        new NothingAcknowledgedIsLost(),
        new NothingNewIsAcknowledgedByTheOld(),
        new OldPrimariesFallSilent(),
        new LossStaysInBounds(),
        new LagStaysInBounds(),
        new NobodyStopsAPrimaryUnasked(),
        new ServingPrimariesStay(),
        new OrdersAreObeyedInOrder(),
        new PromisesAreDurableFirst(),
        new OperationsEnd(),
        new SimulatedPauses.PausesHold(),
        new ObserversOnlyObserve(),
        new DiscardedCommitsStayAway(),
        new NothingReadVanishes(),
        new TimelinesAreUnique(),
        new LateDataAreNotReplaced(),
        new RebuildsAreJustified(),
        new NobodyAcknowledgesWhatItLacks(),
        new CommitsReachAnotherZone(),
        new WritesWorkOnlyWithCommits());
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
              getClass(),
              "%s and %s told to be primary in epoch %s".formatted(other, node, goal.epoch()));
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
      if (command
              instanceof ReplicatedCommand.OrderRebuild(NodeId node, RebuildReason reason, _, _, _)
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
      if (after.enrolled()
          && same
          && after.accepted().epoch().isBefore(before.accepted().epoch())) {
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
          world.history().choices().stream()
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
          && before.primaryEpochs().stream()
              .anyMatch(
                  r -> c.choice().fences().stream().noneMatch(f -> f.epoch().equals(r.epoch())))) {
        throw new InvariantViolation(
            getClass(), "chosen without a fence for every epoch: " + c.choice());
      }
    }
  }

  /** I4 depends on this: no grant number is ever given twice. */
  static final class GrantsAreFresh implements Invariant {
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
   * I8 and I12: no agent returns to an order below one that it accepted, or from before its
   * enrolment.
   */
  static final class OrdersAreObeyedInOrder implements Invariant {
    @Override
    public void remembered(NodeId node, AgentMemory before, AgentMemory after) {
      boolean old = after.accepted().index() <= after.enrolmentIndex();
      if (after.enrolled() && old && !(after.goal() instanceof Goal.Enrol)) {
        throw new InvariantViolation(
            getClass(), "%s obeys, from before its enrolment, %s".formatted(node, after));
      }
      if (before.enrolled() && after.enrolled() && after.accepted().isBefore(before.accepted())) {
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

  /**
   * I19: an agent that observes neither starts nor stops its server, and leaves replication alone.
   */
  static final class ObserversOnlyObserve implements Invariant {
    @Override
    public void performs(World world, SimulatedAgent agent, LocalEffect effect, LocalFacts before) {
      if (agent.memory().isObserving()
          != (effect instanceof LocalEffect.TakeOver || effect instanceof LocalEffect.LetGo)) {
        throw new InvariantViolation(
            getClass(),
            "%s does %s under %s".formatted(agent.node(), effect, agent.memory().goal()));
      }
    }
  }

  /** I20: no primary is chosen that holds commits which an operator has discarded. */
  static final class DiscardedCommitsStayAway implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Choose c
          && world.history().choices().getLast().held().intersects(world.history().discarded())) {
        throw new InvariantViolation(
            getClass(), c.choice().candidate() + " brings discarded commits back");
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

  /** Once the faults have ended, the managers do not begin one epoch after another. */
  public static final class FailoversEnd implements Invariant {
    private static final int MOST_EPOCHS = 20;
    private int begun;

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      boolean isByManagers =
          command instanceof ReplicatedCommand.BeginEpoch
              || (command instanceof ReplicatedCommand.BeginForcedFailover(var request, _)
                  && !request.isByOperator());
      if (isByManagers && ++begun > MOST_EPOCHS) {
        throw new InvariantViolation(getClass(), "yet another " + command);
      }
    }
  }

  /** I15: no two ordered promotions take the same timeline number. */
  static final class TimelinesAreUnique implements Invariant {
    private final SortedMap<Integer, SimulatedHost> begun = new TreeMap<>();

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (!before.systemId().equals(after.systemId())) {
        begun.clear(); // another database has an archive of its own
      }
    }

    @Override
    public void promoted(SimulatedHost host, SimulatedWalRecord first) {
      SimulatedHost other = begun.putIfAbsent(first.timeline().number(), host);
      if (other != null) {
        throw new InvariantViolation(
            getClass(),
            "timeline %s of %s begins again on %s".formatted(first.timeline(), other, host));
      }
    }
  }

  /**
   * I4: every commit acknowledged under W >= 1 is on each node that is chosen and confirmed later.
   */
  static final class NothingAcknowledgedIsLost implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      switch (command) {
        case ReplicatedCommand.Choose _ ->
            lacks(world.history().choices().getLast().held(), world, "chosen", after);
        case ReplicatedCommand.Confirm _ -> {
          SimulationHistory.Chosen chosen = world.history().choices().getLast();
          SimulatedHost host = world.host(chosen.node());
          // If the node has lost or restored its data since, its content is no longer what was
          // confirmed.
          host.wal()
              .filter(_ -> host.losses() == chosen.losses())
              .ifPresent(w -> lacks(SimulationHistory.commits(w), world, "confirmed", after));
        }
        case ReplicatedCommand.Register _,
            ReplicatedCommand.ChangeConfiguration _,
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
            ReplicatedCommand.BeginPause _,
            ReplicatedCommand.ResumeNode _,
            ReplicatedCommand.BeginAdoption _,
            ReplicatedCommand.Adopted _,
            ReplicatedCommand.NodeAdopted _,
            ReplicatedCommand.Release _,
            ReplicatedCommand.SiteCommand _,
            ReplicatedCommand.ResumeCluster _,
            ReplicatedCommand.ResumeFailovers _ -> {}
      }
    }

    private void lacks(BitSet held, World world, String what, ClusterState after) {
      BitSet missing = (BitSet) world.history().acknowledged().clone();
      missing.andNot(held);
      if (!missing.isEmpty()) {
        throw new InvariantViolation(
            getClass(),
            "%s, %s in epoch %s, lacks the acknowledged commits %s"
                .formatted(
                    after.primaryEpochs().getLast().primary(), what, after.epoch(), missing));
      }
    }
  }

  /** I5: after CHOOSE, no earlier primary acknowledges a commit that the chosen node lacks. */
  static final class NothingNewIsAcknowledgedByTheOld implements Invariant {
    @Override
    public void acknowledged(
        World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
      Epoch own = ownEpoch(world, host, record);
      for (SimulationHistory.Chosen later : world.history().choices()) {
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
        .history()
        .lastPrimaryEpoch(host.id(), record)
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
      for (SimulationHistory.Chosen later : world.history().choices()) {
        if (promised
            && own.isBefore(later.epoch())
            && later.at() < world.history().writtenAt(number)) {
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
   * agent, plus the lease. A limit for the lag last seen says nothing about that time.
   */
  static final class LossStaysInBounds implements Invariant {
    // The last observation may have been made under any earlier policy.
    private Duration silence = Duration.ZERO;

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (before.policy().times().maxReportAge().compareTo(silence) > 0) {
        silence = before.policy().times().maxReportAge();
      }
      if (!(command instanceof ReplicatedCommand.Choose c)) {
        return;
      }
      for (Completeness proof : c.choice().completeness()) {
        if (proof instanceof Completeness.FloorHeld held
            && !after.policy().lossInForce().limitsOnlyLag()) {
          before.primaryEpochs().stream()
              .filter(r -> r.epoch().equals(held.epoch()))
              .forEach(
                  r -> check(world, r.timeline(), before.findLongestLease(r.primary()), after));
        }
      }
    }

    private void check(
        World world, Timeline timeline, Optional<LeaseTerms> lease, ClusterState after) {
      BitSet held = world.history().choices().getLast().held();
      LossPolicy limits = after.policy().lossInForce();
      long allowed = limits.maxDataLoss().or(limits::maxLagLastSeen).orElseThrow();
      Optional<Position> seen =
          world
              .raft()
              .leader()
              .flatMap(m -> m.controller().buildView(m.now()).primaryWal().lastSampled());
      List<SimulationHistory.Unasked> all =
          world.history().unasked(timeline).stream()
              .filter(u ->
                  !limits.limitsOnlyLag()
                      || seen.filter(end ->
                              !end.isBefore(
                                  world.history().positionOf(Math.toIntExact(u.number()))))
                          .isPresent())
              .toList();
      Duration unseen = silence.plus(lease.map(LeaseTerms::length).orElse(Duration.ZERO));
      long silent = unseen.toNanos() / 1000;
      long lost =
          all.stream()
                  .filter(u -> u.at() < all.getLast().at() - silent)
                  .filter(u -> !held.get(Math.toIntExact(u.number())))
                  .count()
              * SimulatedWalRecord.BYTES;
      if (lost > allowed) {
        throw new InvariantViolation(
            getClass(),
            "%d bytes, seen and acknowledged on timeline %s, are lost; allowed are %d"
                .formatted(lost, timeline, allowed));
      }
    }
  }

  /** I14: a commit that was read on a confirmed primary under W >= 1 never vanishes. */
  static final class NothingReadVanishes implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Choose) {
        BitSet missing = (BitSet) world.history().read().clone();
        missing.andNot(world.history().choices().getLast().held());
        if (!missing.isEmpty()) {
          throw new InvariantViolation(
              getClass(),
              "%s, chosen in epoch %s, lacks what was read: %s"
                  .formatted(after.primaryEpochs().getLast().primary(), after.epoch(), missing));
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

  /**
   * Checks, in a simulated run, that a forced failover loses only commits whose loss the operator
   * accepted (part of I4).
   *
   * <p>Only commits of the primary that the order replaces may be lost. Of the WAL that the
   * managers had observed, no more bytes may be lost than the operator accepted. When the old
   * primary returns, the reported loss must be at least the real one.
   */
  static final class LossIsAsAccepted implements Invariant {
    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Choose c) {
        checkWord(before, c.choice());
        BitSet lost = (BitSet) world.history().lostAtChoice().clone();
        for (Completeness proof : c.choice().completeness()) {
          if (proof instanceof Completeness.LossAccepted loss) {
            before.primaryEpochs().stream()
                .filter(r -> r.epoch().equals(loss.epoch()))
                .forEach(r -> check(world, before, r, c.choice(), loss, lost));
          }
        }
        if (!lost.isEmpty()) {
          throw new InvariantViolation(getClass(), "nobody accepted the loss of " + lost);
        }
      } else if (command instanceof ReplicatedCommand.MeasureLoss told) {
        check(world, told, after);
      }
    }

    /** An operator's statements count only in the epoch for which they were made. */
    private void checkWord(ClusterState before, PrimaryChoice choice) {
      boolean counted =
          choice.completeness().stream().anyMatch(p -> p instanceof Completeness.LossAccepted)
              || choice.fences().stream()
                  .anyMatch(f -> f instanceof FencingEvidence.OperatorOverride);
      boolean given =
          before.operation() instanceof Operation.ChoosingPrimary begun
              && begun
                  .forced()
                  .filter(f -> f.isByOperator() && f.epoch().equals(before.epoch()))
                  .isPresent();
      if (counted && !given) {
        throw new InvariantViolation(
            getClass(), "nobody was asked in epoch %s: %s".formatted(before.epoch(), choice));
      }
    }

    private void check(
        World world,
        ClusterState before,
        PrimaryEpoch primaryEpoch,
        PrimaryChoice choice,
        Completeness.LossAccepted loss,
        BitSet lost) {
      long shared =
          primaryEpoch
              .writtenLineage()
              .findLastSharedPosition(choice.lineage(), choice.position())
              .lsn()
              .value();
      // Until it has loaded the new rule, a reinstated primary also acknowledges by the rules of
      // its
      // earlier epoch. The reported loss does not include commits of that time that no manager has
      // observed.
      boolean newest = primaryEpoch.timeline().equals(before.primaryEpochs().getLast().timeline());
      long told = 0;
      if (newest && before.operation() instanceof Operation.ChoosingPrimary begun) {
        told =
            begun.forced().flatMap(ForcedFailover::accepted).flatMap(Accepted::seen).stream()
                .mapToLong(p -> p.lsn().value())
                .findFirst()
                .orElse(0);
      }
      long bytes = 0;
      for (int number : lost.stream().toArray()) {
        Position at = world.history().positionOf(number);
        boolean byHand = isOfNoPrimaryEpoch(before, at);
        // The primary was promoted by hand and wrote on there. What the candidate lacks then counts
        // from the end of its own WAL.
        long kept =
            byHand && choice.lineage().current().equals(at.timeline())
                ? choice.position().lsn().value()
                : shared;
        long seen = Math.max(told, kept + loss.distanceBytes().orElse(0L));
        if ((byHand || primaryEpoch.writtenLineage().contains(at)) && at.lsn().value() > kept) {
          bytes += at.lsn().value() <= seen ? SimulatedWalRecord.BYTES : 0;
          if (newest || at.lsn().value() <= seen) {
            lost.clear(number);
          }
        }
      }
      if (bytes > loss.acceptedBytes()) {
        throw new InvariantViolation(
            getClass(),
            "%d bytes, seen and acknowledged in epoch %s, are lost; accepted were %d"
                .formatted(bytes, primaryEpoch.epoch(), loss.acceptedBytes()));
      }
    }

    private static boolean isOfNoPrimaryEpoch(ClusterState state, Position position) {
      return state.primaryEpochs().stream()
          .noneMatch(r -> r.timeline().equals(position.timeline()));
    }

    private void check(World world, ReplicatedCommand.MeasureLoss told, ClusterState after) {
      for (OperationRecord record : after.history()) {
        for (Loss loss : record.losses()) {
          if (record.id() == told.operation() && loss.primary().equals(told.primary())) {
            long lost = world.history().lostBeyond(loss.timeline(), loss.kept());
            if (lost > told.bytes()) {
              throw new InvariantViolation(
                  getClass(), "%d bytes were lost, and %s are told".formatted(lost, loss));
            }
          }
        }
      }
    }
  }

  /** I9: a primary whose host counts as switched off acknowledges no more commits. */
  static final class FencedHostsStaySilent implements Invariant {

    private final List<PrimaryEpoch> fenced = new ArrayList<>();

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Release) {
        fenced.clear(); // an operator may now restore any timeline on any host
      }
      if (command instanceof ReplicatedCommand.Choose choose) {
        before.primaryEpochs().stream()
            .filter(r ->
                choose
                    .choice()
                    .fences()
                    .contains(new FencingEvidence.HostOff(r.epoch(), r.primary())))
            .forEach(fenced::add);
      }
    }

    @Override
    public void acknowledged(
        World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
      if (fenced.stream()
          .anyMatch(r -> r.primary().equals(host.id()) && r.timeline().equals(record.timeline()))) {
        throw new InvariantViolation(
            getClass(),
            "%s acknowledges commit %d, though its host counts as off".formatted(host, number));
      }
    }
  }

  /**
   * Checks I9 in a simulated run: once a primary's lease has expired by the managers' clock, that
   * primary acknowledges no more commits.
   *
   * <p>Agents that were dead or frozen meanwhile are exempt, since they cannot stop their server in
   * time. A policy without a watchdog accepts that, unless the node has a fence command that works.
   */
  static final class LeasesEndInTime implements Invariant {

    private record Over(NodeId primary, Timeline timeline, long at, long begun) {}

    private final List<Over> over = new ArrayList<>();

    @Override
    public void appended(
        World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
      if (command instanceof ReplicatedCommand.Release) {
        over.clear(); // an operator may now restore any timeline on any host
      }
      if (!(command instanceof ReplicatedCommand.Choose choose)) {
        return;
      }
      for (FencingEvidence fence : choose.choice().fences()) {
        if (fence instanceof FencingEvidence.LeaseExpired) {
          before.primaryEpochs().stream()
              .filter(r -> r.epoch().equals(fence.epoch()))
              .forEach(r -> {
                long now = world.clock().micros();
                over.add(
                    new Over(r.primary(), r.timeline(), now, now - lasts(before, r.primary())));
              });
        }
      }
    }

    private static long lasts(ClusterState state, NodeId primary) {
      return state
          .findLongestLease(primary)
          .map(l -> l.lengthWithMargin().toNanos() / 1000)
          .orElse(0L);
    }

    @Override
    public void acknowledged(
        World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {
      for (Over lease : over) {
        if (lease.primary.equals(host.id())
            && lease.timeline.equals(record.timeline())
            && (world.agent(host.id()).isHealthySince(lease.begun)
                || world.fenceCommands().worksFor(host.id()))) {
          throw new InvariantViolation(
              getClass(),
              "%s acknowledges commit %d on timeline %s, though its lease was over at %d"
                  .formatted(host, number, lease.timeline, lease.at));
        }
      }
    }
  }

  /**
   * Checks I17 in a simulated run: no failover begins while the primary works and the leader can
   * find that out.
   *
   * <p>The leader can know it if it can connect to the server itself, or if most managers can. It
   * can also know it from a standby whose agent it hears, if that standby can connect to the
   * primary or still receives WAL from it.
   */
  public static final class ServingPrimariesStay implements Invariant {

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
            world.host(before.primaryEpochs().getLast().primary()),
            leader,
            world.clock().micros() - computeTimeout(before.policy().times()),
            before.policy().times().responseTimeout().toNanos() / 1000);
      }

      private static long computeTimeout(Policy.Times times) {
        return times.failoverDelay().plus(times.responseTimeout()).toNanos() / 1000;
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
                ServingPrimariesStay.class,
                "%s hears from it, and yet %s".formatted(standby, begin));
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
}
