package dev.primacy.core.reconciliation;

import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;

/**
 * Decides when the files of unlogged tables, which were kept at a clean stop, are no longer needed.
 * A promotion has then restored them, or another primary's WAL has made them outdated.
 */
public record UnloggedFilesPlan() implements Plan<UnloggedFilesPlan.Facts, UnloggedFilesPlan.Step> {
  /**
   * @param exist whether any files are kept
   * @param walEnd the WAL end at which they were kept; empty if they are incomplete
   */
  public record Facts(boolean exist, Optional<Lsn> walEnd) {}

  /** What happens to the files. */
  public sealed interface Step extends Change {
    @Override
    default ChangeKind kind() {
      return ChangeKind.UNLOGGED_TABLES;
    }
  }

  /** Removes the command that restores the files, and allows their deletion. */
  public record Release(Optional<Lsn> walEnd, boolean onPrimary) implements Step {}

  /** Takes back an earlier release, because the next promotion may need the files. */
  public record Keep() implements Step {}

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.EACH_TURN;
  }

  @Override
  public List<Step> decide(Facts facts, Turn turn) {
    if (!facts.exist()) {
      return List.of();
    }
    boolean isPrimary = turn.primary().isPresent();
    boolean isOutdated =
        turn.server() instanceof ObservedServer.Standby standby
            && standby.replayed().isAfter(facts.walEnd().orElse(Lsn.ZERO));
    return List.of(isPrimary || isOutdated ? new Release(facts.walEnd(), isPrimary) : new Keep());
  }
}
