package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Completeness;
import dev.primacy.core.cluster.FencingEvidence;
import dev.primacy.core.cluster.ForcedFailover;
import dev.primacy.core.cluster.ForcedFailover.Accepted;
import dev.primacy.core.cluster.Loss;
import dev.primacy.core.cluster.Operation;
import dev.primacy.core.cluster.OperationRecord;
import dev.primacy.core.cluster.Position;
import dev.primacy.core.cluster.PrimaryChoice;
import dev.primacy.core.cluster.Reign;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.util.BitSet;

/**
 * Checks, in a simulated run, that a forced failover loses only commits whose loss the operator
 * accepted (part of I4).
 *
 * <p>Only commits of the primary that the order replaces may be lost. Of the WAL that the managers
 * had observed, no more bytes may be lost than the operator accepted. When the old primary returns,
 * the reported loss must be at least the real one.
 */
final class LossIsAsAccepted implements Invariant {
  @Override
  public void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {
    if (command instanceof ReplicatedCommand.Choose c) {
      checkWord(before, c.choice());
      BitSet lost = (BitSet) world.chronicle().givenUp().clone();
      for (Completeness proof : c.choice().completeness()) {
        if (proof instanceof Completeness.LossAccepted loss) {
          before.reigns().stream()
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
            && begun.forced().filter(f -> f.epoch().equals(before.epoch())).isPresent();
    if (counted && !given) {
      throw new InvariantViolation(
          getClass(), "nobody was asked in epoch %s: %s".formatted(before.epoch(), choice));
    }
  }

  private void check(
      World world,
      ClusterState before,
      Reign reign,
      PrimaryChoice choice,
      Completeness.LossAccepted loss,
      BitSet lost) {
    long shared = reign.written().sharedWith(choice.lineage(), choice.position()).lsn().value();
    // Until it has loaded the new rule, a reinstated primary also acknowledges by the rules of its
    // earlier reign. The reported loss does not include commits of that time that no manager has
    // observed.
    boolean newest = reign.timeline().equals(before.reigns().getLast().timeline());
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
      Position at = world.chronicle().positionOf(number);
      boolean byHand = isOfNoReign(before, at);
      // The primary was promoted by hand and wrote on there. What the candidate lacks then counts
      // from the end of its own WAL.
      long kept =
          byHand && choice.lineage().current().equals(at.timeline())
              ? choice.position().lsn().value()
              : shared;
      long seen = Math.max(told, kept + loss.distanceBytes().orElse(0L));
      if ((byHand || reign.written().contains(at)) && at.lsn().value() > kept) {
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
              .formatted(bytes, reign.epoch(), loss.acceptedBytes()));
    }
  }

  private static boolean isOfNoReign(ClusterState state, Position position) {
    return state.reigns().stream().noneMatch(r -> r.timeline().equals(position.timeline()));
  }

  private void check(World world, ReplicatedCommand.MeasureLoss told, ClusterState after) {
    for (OperationRecord record : after.history()) {
      for (Loss loss : record.losses()) {
        if (record.id() == told.operation() && loss.primary().equals(told.primary())) {
          long lost = world.chronicle().lostBeyond(loss.timeline(), loss.kept());
          if (lost > told.bytes()) {
            throw new InvariantViolation(
                getClass(), "%d bytes were lost, and %s are told".formatted(lost, loss));
          }
        }
      }
    }
  }
}
