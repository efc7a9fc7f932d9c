package dev.primacy.core.view;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Walsender;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.util.Comparator;
import java.util.Optional;

/**
 * A WAL position that the primary has flushed and too few standbys have acknowledged. A commit at
 * that position is still waiting.
 *
 * <p>The same position is watched until it is acknowledged, not always the newest one. Under load,
 * even a healthy standby is a little behind the newest.
 *
 * @param epoch the epoch of the primary
 * @param since when this manager first heard that the primary had flushed up to {@code end}
 */
public record UnacknowledgedWal(Epoch epoch, Lsn end, MonoTime since) {

  /** Returns the position to watch after a primary's report; empty if all WAL is acknowledged. */
  public static Optional<UnacknowledgedWal> updateFromReport(
      Optional<UnacknowledgedWal> before,
      PrimaryEpoch primaryEpoch,
      ObservedServer.Primary primary,
      boolean remoteApply,
      MonoTime now) {
    DurabilityRule rule = findRuleInEffect(primaryEpoch, primary);
    return update(
        before, primaryEpoch, primary, computeAcknowledgedLsn(rule, primary, remoteApply), now);
  }

  /**
   * Like {@link #updateFromReport}, but a pending rule counts in place of an asynchronous one. The
   * primary may use it long before that is proven.
   */
  public static Optional<UnacknowledgedWal> updateWithPendingRule(
      Optional<UnacknowledgedWal> before,
      PrimaryEpoch primaryEpoch,
      ObservedServer.Primary primary,
      boolean remoteApply,
      MonoTime now) {
    DurabilityRule rule = findRuleOrPending(primaryEpoch, primary);
    return update(
        before, primaryEpoch, primary, computeAcknowledgedLsn(rule, primary, remoteApply), now);
  }

  private static DurabilityRule findRuleOrPending(
      PrimaryEpoch primaryEpoch, ObservedServer.Primary primary) {
    DurabilityRule rule = findRuleInEffect(primaryEpoch, primary);
    return rule.isAsync() ? primaryEpoch.newestRule().rule() : rule;
  }

  private static Optional<UnacknowledgedWal> update(
      Optional<UnacknowledgedWal> before,
      PrimaryEpoch primaryEpoch,
      ObservedServer.Primary primary,
      Lsn acknowledged,
      MonoTime now) {
    Optional<UnacknowledgedWal> still =
        before.filter(w -> w.epoch.equals(primaryEpoch.epoch()) && acknowledged.isBefore(w.end));
    if (still.isPresent() || !acknowledged.isBefore(primary.flushed())) {
      return still;
    }
    return Optional.of(new UnacknowledgedWal(primaryEpoch.epoch(), primary.flushed(), now));
  }

  /**
   * Whether a report shows that commits were released since the previous one, or that none would
   * wait. A wait that has only just been noticed shows nothing: it may have lasted for hours.
   *
   * @param after the result of {@link #updateWithPendingRule} for this report
   */
  public static boolean showsCommits(
      Optional<UnacknowledgedWal> before,
      Optional<UnacknowledgedWal> after,
      PrimaryEpoch primaryEpoch,
      ObservedServer.Primary primary) {
    boolean isReleased =
        after.isEmpty()
            || before
                .filter(w -> w.epoch.equals(primaryEpoch.epoch()) && !before.equals(after))
                .isPresent();
    // The server's own setting counts: an operator may have changed it, or this record may be old.
    return primary.standbyNames().isEmpty()
        || (isReleased && !findRuleOrPending(primaryEpoch, primary).isAsync());
  }

  /** Returns the durability rule that is proven to be loaded, or else the active one. */
  static DurabilityRule findRuleInEffect(
      PrimaryEpoch primaryEpoch, ObservedServer.Primary primary) {
    return primaryEpoch.rules().stream()
        .filter(r -> primary.hasLoaded(r.number()))
        .findFirst()
        .or(() -> primaryEpoch.rules().stream().findFirst())
        .map(LoggedDurabilityRule::rule)
        .orElse(DurabilityRule.NONE_REQUIRED);
  }

  /**
   * Returns the position up to which commits are released. PostgreSQL ignores standbys that are
   * still catching up.
   */
  private static Lsn computeAcknowledgedLsn(
      DurabilityRule rule, ObservedServer.Primary primary, boolean remoteApply) {
    if (rule.isAsync()) {
      return primary.flushed();
    }
    return rule.syncStandbys().stream()
        .flatMap(a -> primary.findWalsender(a.applicationName()).stream())
        .filter(Walsender::streaming)
        .map(w -> remoteApply ? w.replayed() : w.flushed())
        .sorted(Comparator.reverseOrder())
        .skip(rule.required() - 1L)
        .findFirst()
        .orElse(Lsn.ZERO);
  }
}
