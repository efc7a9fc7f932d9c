package dev.primacy.core.candidate;

import java.util.Optional;

/**
 * What an operator states in a request for a forced failover: whether the old primary is down, and
 * how many bytes of WAL may be lost.
 *
 * @param primaryIsDown whether the old primary is down, and will not run again without contact to
 *     the managers
 * @param acceptedBytes how many bytes of the WAL that the old primary is known to have written may
 *     be lost; empty if none
 */
public record OperatorStatement(boolean primaryIsDown, Optional<Long> acceptedBytes) {

  /**
   * Whether the operator has stated everything that the managers cannot prove.
   *
   * @param isFenceable whether the managers can prove that the old primary is fenced
   * @param losesNothing whether they can prove that no acknowledged commit is lost
   * @param lacks how many bytes would be lost; empty if unknown. Then any accepted amount is enough
   *     here. It is compared with the known loss when a node is chosen
   */
  public boolean isSufficient(boolean isFenceable, boolean losesNothing, Optional<Long> lacks) {
    boolean isLossAccepted =
        acceptedBytes.filter(accepted -> lacks.orElse(0L) <= accepted).isPresent();
    return (isFenceable || primaryIsDown) && (losesNothing || isLossAccepted);
  }
}
