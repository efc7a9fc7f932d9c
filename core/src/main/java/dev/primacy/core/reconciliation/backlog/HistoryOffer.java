package dev.primacy.core.reconciliation.backlog;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when the archiver is offered the history file of one skipped timeline number, and when
 * the file is withdrawn. The archiver takes no WAL while it fails on that file.
 */
public final class HistoryOffer {
  private static final int QUICK_ATTEMPTS = 3;
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);
  private static final Duration LATE_RETRY_INTERVAL = Duration.ofHours(1);

  private final String name;
  private boolean archived;
  private boolean doubted;
  private int refusals;
  private Optional<MonoTime> retry = Optional.empty();
  private Optional<ArchiverCounts> atOffer = Optional.empty();
  private Optional<ArchiverCounts> atRefusal = Optional.empty();

  /** The row of {@code pg_stat_archiver}. */
  public record ArchiverCounts(
      long archived, String lastArchived, long failed, String lastFailed) {}

  public HistoryOffer(String name) {
    this.name = name;
  }

  public boolean isUrgent() {
    return atOffer.isPresent() || (!archived && !doubted);
  }

  /** Returns whether an attempt has failed, and the archive may still lack the file. */
  public boolean isInDoubt() {
    return !archived && doubted;
  }

  /**
   * Whether the archiver may read the withdrawn file again. That is possible until it has archived
   * another file.
   */
  public boolean mayBeReadAgain() {
    return atRefusal.isPresent();
  }

  /**
   * @param isReadable whether the agent can look into the archive
   */
  public boolean isDue(boolean isReadable, MonoTime now) {
    return !archived
        && (retry.filter(now::isBefore).isEmpty()
            || (atRefusal.isEmpty() && retriesQuickly(isReadable)));
  }

  /** Returns whether the archiver has failed on the file since it was offered. */
  public boolean isRefused(ArchiverCounts counts) {
    return counts.lastFailed().equals(name)
        && atOffer.filter(then -> then.failed() == counts.failed()).isEmpty();
  }

  public void recordSearch(boolean isInArchive) {
    archived = isInArchive;
  }

  public void recordUnreachableArchive() {
    doubted = true;
  }

  public void recordOffer(ArchiverCounts counts) {
    atOffer = Optional.of(counts);
  }

  public void recordWithdrawal(ArchiverCounts counts, boolean isReadable, MonoTime now) {
    // A refusal counts only if the archiver has archived another file since the last refusal.
    // Otherwise the archive may just be down.
    refusals += atRefusal.isEmpty() ? 1 : 0;
    doubted = true;
    atOffer = Optional.empty();
    atRefusal = Optional.of(counts);
    retry =
        Optional.of(now.plus(retriesQuickly(isReadable) ? RETRY_INTERVAL : LATE_RETRY_INTERVAL));
  }

  /** Records that the file has no {@code .ready} file. If it was on offer, it is archived. */
  public void recordNoReadyFile(ArchiverCounts counts) {
    archived |= atOffer.isPresent();
    atOffer = Optional.empty();
    atRefusal = atRefusal.filter(then -> then.archived() == counts.archived());
  }

  private boolean retriesQuickly(boolean isReadable) {
    return refusals < QUICK_ATTEMPTS || isReadable;
  }
}
