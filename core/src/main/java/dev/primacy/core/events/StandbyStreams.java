package dev.primacy.core.events;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.util.Optional;

/**
 * Tells from the standbys' own reports that too few of them stream for any commit. That is the only
 * sign of such an outage while the primary's agent is silent.
 */
final class StandbyStreams {

  private Optional<MonoTime> streamedAt = Optional.empty();
  private Optional<MonoTime> tooFewSince = Optional.empty();

  /** Returns when enough standbys last streamed, if too few have done so for a while. */
  Optional<MonoTime> observe(ClusterView view) {
    DurabilityRule rule =
        view.state()
            .primaryEpoch()
            // In a pause, the operator may have set another rule.
            .filter(_ -> view.isPrimaryUp() && !view.state().isPaused())
            .flatMap(epoch -> epoch.rules().stream().findFirst())
            .map(LoggedDurabilityRule::rule)
            .orElse(DurabilityRule.NONE_REQUIRED);
    if (rule.syncStandbys().stream().filter(a -> mayStream(a, view)).count() >= rule.required()) {
      tooFewSince = Optional.empty();
      streamedAt =
          rule.syncStandbys().stream()
              .flatMap(a -> view.observations(a.node()).heardUpstreamAt().stream())
              .reduce(MonoTime::orEarlier)
              .or(() -> streamedAt);
      return Optional.empty();
    }
    MonoTime since = tooFewSince.orElse(view.now());
    tooFewSince = Optional.of(since);
    // The streams also end with the primary, so it must have answered since.
    return view.judgement()
        .findLastSignOfLife(view.now())
        .filter(at -> at.since(since).compareTo(WriteGapMeter.MIN_OUTAGE) >= 0)
        .flatMap(_ -> streamedAt);
  }

  /** A standby whose agent is silent may still acknowledge commits. */
  private static boolean mayStream(SyncStandbyGrant standby, ClusterView view) {
    return view.findFreshReport(standby.node())
        .map(report -> report.server() instanceof ObservedServer.Standby s && s.receiving())
        .orElse(true);
  }
}
