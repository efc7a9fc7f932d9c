package dev.primacy.simulation.invariant;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.id.Epoch;
import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedConsumer.Progress;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedWalRecord;

/**
 * A consumer loses its slot only if WAL that it has read is lost, or if the managers could not
 * exclude that. They cannot after a choice without proof, a recovery without some nodes, or the
 * promotion of another site.
 */
final class ProvenPromotionsKeepSlots implements Invariant {
  private boolean isInDoubt;
  private Epoch lastChosenInDoubt = Epoch.NONE;

  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (command instanceof ReplicatedCommand.Choose c) {
      isInDoubt |= c.choice().completeness().stream().anyMatch(Completeness::mayLoseCommits);
      lastChosenInDoubt = isInDoubt ? after.epoch() : lastChosenInDoubt;
    } else if (command instanceof ReplicatedCommand.Confirm) {
      isInDoubt = false;
    } else if (command instanceof ReplicatedCommand.SiteCommand) {
      isInDoubt |= after.sitePromotions().underWay();
    }
  }

  /** Only a recovery without some nodes begins an operation. */
  @Override
  public void recovered(ClusterState state) {
    isInDoubt |= !state.history().isEmpty() && state.history().getLast().id() == state.revision();
  }

  @Override
  public void droppedSlot(Progress consumer, SimulatedWalRecord wal) {
    if (consumer.read().isIn(wal) && !consumer.epoch().isBefore(lastChosenInDoubt)) {
      throw new InvariantViolation(
          getClass(),
          "each choice since epoch %s was proven complete, but the slot is dropped in %s"
              .formatted(consumer.epoch(), wal.lineage()));
    }
  }
}
