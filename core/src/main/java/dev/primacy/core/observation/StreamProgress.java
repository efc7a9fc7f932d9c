package dev.primacy.core.observation;

import dev.primacy.core.config.Policy;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.Optional;

/**
 * How WAL has reached one standby lately, by its own reports. The primary does not see a cascading
 * standby, and a WAL receiver also runs while it gets nothing.
 *
 * @param ordered the upstream in the standby's goal; empty under any other goal
 * @param steadySince since when it has received WAL without a real break; empty if it does not
 * @param stalledSince since when it has asked for WAL in vain; empty if it does not
 * @param primaryEnd where the primary's WAL was known to end when the last report arrived
 * @param fallbacks how often in succession it had to leave a standby for the primary. It exceeds
 *     {@link #MAX_USUAL_FALLBACKS} only while each attempt to follow that standby stalls
 * @param catchUp how its last catch-up has advanced
 */
public record StreamProgress(
    Optional<Upstream> ordered,
    MonoTime orderedSince,
    Optional<MonoTime> steadySince,
    Optional<MonoTime> stalledSince,
    Lsn end,
    Lsn primaryEnd,
    MonoTime reportedAt,
    int fallbacks,
    CatchUpProgress catchUp,
    WalRate rate,
    WalRate replayRate) {

  /**
   * The cap on fallbacks that no stall has caused. Without it, restarts and maintenance of an
   * upstream would add up to a wait of minutes.
   */
  private static final int MAX_USUAL_FALLBACKS = 3;

  private static final Duration RECEIVE_WINDOW = Duration.ofSeconds(1);
  // This window is longer, so that one slow fsync does not make a standby look slow.
  private static final Duration REPLAY_WINDOW = Duration.ofSeconds(5);

  public static StreamProgress unknown(MonoTime now) {
    return new StreamProgress(
        Optional.empty(),
        now,
        Optional.empty(),
        Optional.empty(),
        Lsn.ZERO,
        Lsn.ZERO,
        now,
        0,
        CatchUpProgress.NONE,
        WalRate.UNKNOWN,
        WalRate.UNKNOWN);
  }

  public StreamProgress withReport(AgentReport report, Lsn primaryAt, Policy policy, MonoTime now) {
    Optional<Upstream> goal =
        report.memory().goal() instanceof Goal.BeStandby standby
            ? Optional.of(Upstream.of(standby))
            : Optional.empty();
    boolean same = goal.equals(ordered);
    Optional<MonoTime> stalled =
        same ? computeStalledSince(report.server(), primaryAt, now) : Optional.empty();
    boolean steady =
        report.server() instanceof Standby standby
            && standby.receiving()
            && !standby.lacksWal()
            && !hasLasted(stalled, policy.times().responseTimeout(), now);
    boolean unbroken =
        same && now.since(reportedAt).compareTo(policy.times().progressTimeout()) < 0;
    return new StreamProgress(
        goal,
        same ? orderedSince : now,
        steady ? Optional.of(unbroken ? steadySince.orElse(now) : now) : Optional.empty(),
        stalled,
        report.server() instanceof Standby standby ? standby.end().lsn() : end,
        primaryAt,
        now,
        countFallbacks(goal, policy, now),
        catchUp.withReport(report, now.since(reportedAt)),
        report.server() instanceof Standby standby
            ? rate.withEnd(standby.end().lsn(), now, RECEIVE_WINDOW)
            : WalRate.UNKNOWN,
        report.server() instanceof Standby standby
            ? replayRate.withEnd(standby.replayed(), now, REPLAY_WINDOW)
            : WalRate.UNKNOWN);
  }

  private Optional<MonoTime> computeStalledSince(
      ObservedServer server, Lsn primaryAt, MonoTime now) {
    Optional<MonoTime> stalled = Optional.of(stalledSince.orElse(now));
    if (server instanceof ObservedServer.Unresponsive closed && closed.isClosedStandby()) {
      return stalled;
    }
    if (!(server instanceof Standby standby) || standby.end().lsn().isAfter(end)) {
      return Optional.empty();
    }
    if (standby.lacksWal() || (standby.receiving() && standby.end().lsn().isBefore(primaryAt))) {
      return stalled;
    }
    // A stall continues while no WAL receiver runs. The standby is then between two connection
    // attempts, or replays its own WAL before the first attempt.
    return standby.receiving() ? Optional.empty() : stalledSince;
  }

  private int countFallbacks(Optional<Upstream> goal, Policy policy, MonoTime now) {
    if (ordered.filter(Upstream::isStandby).isEmpty()) {
      return fallbacks;
    }
    if (goal.filter(next -> !next.isStandby()).isPresent()) {
      // While orders and reports are in flight, the goal can switch back and forth for a moment.
      // Such a switch is no failed attempt to follow the standby.
      boolean wasTried =
          hasLasted(Optional.of(orderedSince), policy.times().responseTimeout(), reportedAt);
      if (!wasTried) {
        return Math.max(1, fallbacks);
      }
      return isStalledFor(policy.times().progressTimeout())
          ? fallbacks + 1
          : Math.min(fallbacks + 1, MAX_USUAL_FALLBACKS);
    }
    if (isSteadyFor(policy.budget().resetAfter(), now)) {
      return 0;
    }
    boolean isReachable = isSteadyFor(policy.times().progressTimeout(), now);
    return isReachable ? Math.min(fallbacks, MAX_USUAL_FALLBACKS - 1) : fallbacks;
  }

  public boolean isSteadyFor(Duration time, MonoTime now) {
    return hasLasted(steadySince, time, now);
  }

  /**
   * Whether reports have shown a stall for at least {@code time}. The time since the last report
   * does not count.
   */
  public boolean isStalledFor(Duration time) {
    return hasLasted(stalledSince, time, reportedAt);
  }

  private static boolean hasLasted(Optional<MonoTime> since, Duration time, MonoTime now) {
    return since.filter(at -> now.since(at).compareTo(time) >= 0).isPresent();
  }
}
