package dev.primacy.core.view;

import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.time.MonoTime;
import java.util.List;
import java.util.Optional;

/**
 * How far the current operation has come, by this manager's clock.
 *
 * @param since when this manager first saw the operation
 * @param checkpointProgressAt when the primary last reported progress of a switchover's checkpoint
 * @param phaseTimes when this manager saw each phase
 */
public record OperationProgress(
    MonoTime since,
    Optional<MonoTime> checkpointProgressAt,
    List<PhaseTime> phaseTimes,
    OrderedWork orderedWork) {
  public OperationProgress {
    phaseTimes = List.copyOf(phaseTimes);
  }
}
