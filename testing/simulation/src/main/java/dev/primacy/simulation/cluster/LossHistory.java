package dev.primacy.simulation.cluster;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Records which nodes have lost data or memory, and what each manager has heard from a primary. */
public final class LossHistory implements Invariant {
  // More WAL than the simulated clients write during any lease or fence command, in bytes.
  private static final long MOST_UNSEEN = 1 << 24;
  // A manager needs this long to learn how fast a primary writes, in microseconds.
  private static final long SHORTEST_WATCH = 500_000;

  private record Watch(SimulatedManager manager, long incarnation, Epoch epoch) {}

  private record Reports(long agent, long first, long last, boolean ended) {}

  private final World world;
  private final Set<NodeId> damaged = new HashSet<>();
  private final Map<NodeId, Long> lastLostGrant = new HashMap<>();
  private final Map<Timeline, Long> reportedEnds = new HashMap<>();
  private final Map<NodeId, Long> lastSentAsPrimary = new HashMap<>();
  private final Map<Watch, Reports> watches = new HashMap<>();

  public LossHistory(World world) {
    this.world = world;
  }

  /** A fault has destroyed the node's data or its state file, or has set them back. */
  public void noteDamage(NodeId node) {
    damaged.add(node);
    if (world.raft().state().systemId().isPresent()) { // an unfinished bootstrap begins again
      lastLostGrant.put(node, world.raft().state().lastGrant());
    }
  }

  /**
   * A loss lasts until the agent has enrolled again. An agent that enrols without a loss gets no
   * excuse.
   */
  @Override
  public void remembered(NodeId node, AgentMemory before, AgentMemory after) {
    if (after.goal() instanceof Goal.Rebuild || damaged.contains(node)) {
      lastLostGrant.merge(node, after.replaced().highestVoidGrant(), Math::max);
    }
  }

  @Override
  public void received(World world, SimulatedManager manager, AgentReport report) {
    if (report.server() instanceof ObservedServer.Standby standby) {
      noteEnd(standby.end());
    } else if (report.server() instanceof ObservedServer.Down(_, var end)) {
      end.ifPresent(this::noteEnd);
    } else if (report.server() instanceof ObservedServer.Primary primary) {
      noteEnd(primary.walEnd());
    }
    List<PrimaryEpoch> known = manager.controller().state().primaryEpochs();
    if (!known.isEmpty() && known.getLast().primary().equals(report.node())) {
      noteReportOfPrimary(
          new Watch(manager, manager.incarnation(), known.getLast().epoch()), report);
    }
  }

  @Override
  public void reported(SimulatedAgent agent, AgentReport report) {
    if (report.server() instanceof ObservedServer.Primary) {
      lastSentAsPrimary.put(agent.node(), world.clock().micros());
    }
  }

  /**
   * If an agent reports the end only after a gap, its server may have run on without it, whatever
   * its lease.
   */
  private void noteReportOfPrimary(Watch watch, AgentReport report) {
    long now = world.clock().micros();
    long agent = report.incarnation().agent();
    Reports old = watches.get(watch);
    boolean mayRun =
        report.server() instanceof ObservedServer.Unresponsive
            || (report.server() instanceof ObservedServer.Down down && down.attached());
    if (report.server() instanceof ObservedServer.Primary) {
      watches.put(
          watch,
          new Reports(agent, old != null && old.agent() == agent ? old.first() : now, now, false));
    } else if (old != null && !old.ended() && !mayRun) {
      long gap = now - Math.min(old.last(), lastSentAsPrimary.getOrDefault(report.node(), 0L));
      if (gap > 2 * world.scenario().heartbeat()) {
        watches.remove(watch);
      } else {
        watches.put(watch, new Reports(agent, old.first(), old.last(), true));
      }
    }
  }

  private void noteEnd(Position end) {
    reportedEnds.merge(end.timeline(), end.lsn().value(), Math::max);
  }

  /** A new cluster gives the same numbers again. */
  public void forgetGrants() {
    lastLostGrant.clear();
  }

  /** Whether the node has lost nothing since this grant was given. */
  public boolean isIntactSince(NodeId node, long grant) {
    return grant > lastLostGrant.getOrDefault(node, 0L);
  }

  /** Returns the furthest WAL of the timeline that any manager has heard of. */
  public long findReportedEnd(Timeline timeline) {
    return reportedEnds.getOrDefault(timeline, 0L);
  }

  /** Whether the leader cannot rule out that the primary wrote so much after its last report. */
  public boolean mayHaveWrittenUnseen(PrimaryEpoch epoch, long bytes) {
    return world
        .raft()
        .leader()
        .map(leader -> watches.get(new Watch(leader, leader.incarnation(), epoch.epoch())))
        .filter(reports -> reports.last() - reports.first() >= SHORTEST_WATCH)
        .filter(reports -> reports.ended() || bytes >= MOST_UNSEEN)
        .isEmpty();
  }
}
