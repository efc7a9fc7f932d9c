package dev.primacy.simulation.invariant;

import dev.primacy.simulation.cluster.Invariant;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.cluster.SimulatedConsumer.Progress;
import dev.primacy.simulation.postgres.SimulatedWalRecord;

/**
 * A consumer keeps its slot only on a primary that has all WAL that it has read. Otherwise it has
 * seen lost commits, and PostgreSQL skips the new ones up to its saved position.
 */
final class ConsumersSkipNothing implements Invariant {

  @Override
  public void keptSlot(Progress consumer, SimulatedWalRecord wal) {
    if (!consumer.read().isIn(wal)) {
      throw new InvariantViolation(
          getClass(),
          "the consumer has read %s on %s, and goes on in %s"
              .formatted(consumer.read(), consumer.host(), wal.lineage()));
    }
  }
}
