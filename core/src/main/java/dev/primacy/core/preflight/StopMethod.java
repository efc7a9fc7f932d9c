package dev.primacy.core.preflight;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;

/**
 * Has all rules for how the primary stops in a switchover (decision 0065). A clean stop makes
 * writes wait for the shutdown checkpoint. A drain avoids that wait, but the server must then
 * replay its WAL before it can be a standby.
 *
 * <p>The managers apply {@link #findDrain}. Only the primary knows how much it has written at the
 * moment of the stop, so its agent applies the last rule, {@link #isBusy}.
 */
public record StopMethod(ClusterView view, Switchover request) {

  // About 2,000 changed pages, which an ordinary disk writes in under a second.
  private static final long MAX_QUICK_WAL_BYTES = 16 << 20;

  /** Returns the terms of a drain, or empty if the primary must stop cleanly. */
  public Optional<DrainTerms> findDrain() {
    Optional<String> target =
        view.state().nodes().grantOf(request.to()).map(SyncStandbyGrant::applicationName);
    if (target.isEmpty()) {
      // The agent could not recognize the target's WAL sender, as in a move to another site.
      return Optional.empty();
    }
    if (request.isForFault()) {
      // A checkpoint on a host with a fault may take any time, however little it has to write.
      return Optional.of(DrainTerms.always(target.get()));
    }
    if (isOldPrimaryNeeded()) {
      // Commits would wait for the replay that follows a drain.
      return Optional.empty();
    }
    if (view.fitness().speedOf(request.from()).isDegraded()) {
      return Optional.of(DrainTerms.always(target.get()));
    }
    return Optional.of(DrainTerms.ifBusy(target.get()));
  }

  /**
   * Whether a checkpoint on a primary would take long. The first change of a page after a
   * checkpoint writes the whole page to the WAL, so the WAL since then limits the changed pages.
   */
  public static boolean isBusy(long walBytesSinceCheckpoint) {
    return walBytesSinceCheckpoint > MAX_QUICK_WAL_BYTES;
  }

  /** Whether the switchover waits for {@code Goal.PrepareSwitchover}, which needs a new session. */
  public boolean needsPreparation() {
    if (request.isForFault() || view.hasVerdict(Verdict.REFUSES_CLIENTS)) {
      return false;
    }
    Optional<DrainTerms> drain = findDrain();
    if (drain.isEmpty()) {
      return true;
    }
    // A primary that is not busy will stop cleanly, so a checkpoint beforehand may still help.
    return drain.get().onlyIfBusy() && !view.fitness().clientProbeOf(request.from()).hasFailed();
  }

  /**
   * Returns the number of the checkpoint that prepares the stop. The agent reports the highest
   * number that it has completed.
   *
   * <p>Each switchover has two numbers, because a busy primary skips the checkpoint before a drain.
   * If the method then changes to a clean stop, the higher number orders a real checkpoint.
   *
   * @param operation the index of the switchover in the Raft log
   */
  public long computeCheckpointNumber(long operation) {
    long beforeDrain = 2 * operation;
    long beforeCleanStop = beforeDrain + 1;
    return findDrain().isPresent() ? beforeDrain : beforeCleanStop;
  }

  private boolean isOldPrimaryNeeded() {
    return request.isRestart()
        || (ExpectedTakeover.needsOldPrimary(view, request.to())
            && view.safeguards().isOn(Safeguard.NEEDED_PRIMARY_IS_NOT_DRAINED));
  }
}
