package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.cluster.SimulationHistory.Chosen;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The consumer of a logical failover slot. It reads all WAL as soon as a primary releases it, and
 * saves its position, which is the worst case for a failover.
 *
 * <p>Every node counts as having a copy of the slot. Like the real agent, a new primary drops that
 * copy before it releases any WAL, if its history has a lossy fork since the slot was created.
 */
public final class SimulatedConsumer implements Invariant {

  /**
   * How far the consumer has read, and where.
   *
   * @param losses how often that host had lost its data before
   */
  public record Progress(SimulatedHost host, long losses, Epoch epoch, SimulatedWalRecord read) {}

  private final World world;
  private @Nullable SimulatedWalRecord created;
  private @Nullable Progress progress;
  private int lostSlots;

  SimulatedConsumer(World world) {
    this.world = world;
  }

  /** How often it had to create its slot again. */
  public int lostSlots() {
    return lostSlots;
  }

  /** Primacy answers for no slot while it manages no primary at this site. */
  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (!hasPrimary(after) || !before.systemId().equals(after.systemId())) {
      progress = null;
    }
  }

  @Override
  public void recovered(ClusterState state) {
    if (!hasPrimary(state)) {
      progress = null;
    }
  }

  private static boolean hasPrimary(ClusterState state) {
    return state.isManaged() && !state.primaryEpochs().isEmpty();
  }

  void read(SimulatedHost host, SimulatedWalRecord released) {
    SimulatedWalRecord wal = host.wal().orElseThrow();
    Optional<Epoch> epoch = findEpoch(host, wal);
    Progress last = progress;
    if (epoch.isEmpty() || (last != null && epoch.get().isBefore(last.epoch()))) {
      return; // it never goes back to an older primary
    }
    SimulatedWalRecord read = released;
    if (last == null || created == null) {
      created = wal;
    } else if (isDropped(created, wal)) {
      world.trace().say(() -> "%s has dropped the logical slot".formatted(host));
      world.check(i -> i.droppedSlot(last, wal));
      lostSlots++;
      created = wal;
    } else {
      world.check(i -> i.keptSlot(last, wal));
      read = released.end() < last.read().end() ? last.read() : released;
    }
    progress = new Progress(host, host.losses(), epoch.get(), read);
  }

  /** Finds no epoch for a server that was promoted by hand. */
  private Optional<Epoch> findEpoch(SimulatedHost host, SimulatedWalRecord wal) {
    return world
        .history()
        .lastPrimaryEpoch(host.id(), wal)
        .filter(chosen -> chosen.timeline().equals(wal.timeline()))
        .filter(_ -> hasPrimary(world.raft().state()))
        .map(Chosen::epoch);
  }

  /** The first test only saves time. */
  private boolean isDropped(SimulatedWalRecord start, SimulatedWalRecord wal) {
    return !start.timeline().equals(wal.timeline())
        && world.scenario().safeguards().isOn(SimulatedSafeguard.LOSSY_PROMOTION_DROPS_SLOTS)
        && wal.lineage().listTimelinesAfter(start.timeline()).stream()
            .anyMatch(Timeline::mayHaveLostCommits);
  }
}
