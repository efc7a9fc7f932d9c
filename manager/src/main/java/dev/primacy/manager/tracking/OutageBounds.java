package dev.primacy.manager.tracking;

import dev.primacy.core.events.OutageText;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.OperationRecord.Outcome;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.units.Amounts;
import dev.primacy.wire.OperationMapper;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Bounds the length of an outage that no manager has measured, from what the Raft log has. A
 * measurement needs one manager that watches the whole outage. That fails in the worst ones, in
 * which managers stall or restart.
 */
public final class OutageBounds {

  // An upper bound that is this close to the lower one says nothing new.
  private static final long MIN_RANGE_MILLIS = 1000;

  private OutageBounds() {}

  /** Returns the length for people, as it follows "writes stopped for". */
  public static String formatLength(dev.primacy.api.v1.Outage outage) {
    String min = Amounts.formatMillis(outage.getMinMillis());
    String max = Amounts.formatMillis(outage.getMaxMillis());
    if (outage.hasMillis()) {
      return Amounts.formatMillis(outage.getMillis());
    }
    if (outage.getMinMillis() > 0) {
      return outage.hasMaxMillis() ? min + " to " + max : "at least " + min;
    }
    // An outage whose start nobody saw may have no useful bound.
    return outage.hasMaxMillis()
        ? "at most " + max
        : "about " + Amounts.formatMillis(outage.getEndedAtMillis() - outage.getBeganAtMillis());
  }

  /** Returns the outage of a change of primary that no manager has recorded. */
  static Outage deriveOutage(OperationRecord operation, List<OperationRecord> history) {
    long end = operation.confirmedAtMillis();
    return new Outage(
        findMinimum(operation, history).map(min -> end - min).orElse(operation.begunAtMillis()),
        end,
        Optional.empty(),
        OutageText.describe(operation),
        operation.id());
  }

  /** Whether the outage includes the end of this change of primary. */
  static boolean covers(Outage outage, OperationRecord operation) {
    long end = operation.confirmedAtMillis();
    return outage.operation() == operation.id()
        || (outage.operation() == 0
            && outage.length().isEmpty()
            && outage.beganAtMillis() < end
            && (outage.isOngoing() || end <= outage.endedAtMillis()));
  }

  static dev.primacy.api.v1.Outage toMessage(Outage outage, List<OperationRecord> history) {
    var message = OperationMapper.write(outage).toBuilder();
    if (outage.isOngoing() || outage.length().isPresent()) {
      return message.build();
    }
    List<OperationRecord> covered =
        history.stream().filter(each -> each.hasStoppedWrites() && covers(outage, each)).toList();
    Optional<Long> min =
        covered.stream().flatMap(each -> findMinimum(each, history).stream()).max(Long::compare);
    // A manager that has stalled notices the end late.
    long end = covered.isEmpty() ? outage.endedAtMillis() : covered.getLast().confirmedAtMillis();
    long max = Math.max(0, end - outage.beganAtMillis());
    if (outage.cause().contains(OutageText.START_UNSEEN)) {
      return message.setMinMillis(min.orElse(0L)).build();
    }
    min.ifPresent(message::setMinMillis);
    if (min.isEmpty() || max >= min.get() + MIN_RANGE_MILLIS) {
      message.setMaxMillis(max);
    }
    return message.build();
  }

  /**
   * Returns for how long the operation has stopped writes at least. Its phases are those that the
   * last leader saw of the last epoch, so the Raft log may show more.
   */
  private static Optional<Long> findMinimum(
      OperationRecord operation, List<OperationRecord> history) {
    Stream<Long> phases = operation.phaseTimes().stream().map(PhaseTime::millis);
    List<OperationRecord> earlier = history.subList(0, history.indexOf(operation)).reversed();
    Stream<Long> epochs =
        Stream.concat(
                Stream.of(operation),
                earlier.stream().takeWhile(each -> each.outcome() == Outcome.SUPERSEDED))
            // Writes still work while a switchover is prepared.
            .filter(each -> each.planned().isEmpty())
            .map(each -> Math.max(0, operation.confirmedAtMillis() - each.begunAtMillis()));
    return Stream.concat(phases, epochs).max(Long::compare);
  }
}
