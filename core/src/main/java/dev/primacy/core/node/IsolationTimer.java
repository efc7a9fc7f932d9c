package dev.primacy.core.node;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.units.Amounts;
import java.time.Duration;
import java.util.Optional;

/**
 * Measures how long a primary has been isolated: no manager answers its agent, and too few standbys
 * are connected to acknowledge a commit.
 *
 * <p>Such a primary may have been replaced, because a failover detaches these standbys from it. It
 * can acknowledge no commit any more, but clients that still reach it would keep reading old rows.
 * It may also just have lost its connections. So it asks its standbys over new ones before it
 * stops.
 */
final class IsolationTimer {

  /**
   * The longest time that counts between two observations of the server. After a longer gap the
   * agent itself did not run, and could have heard no one.
   */
  private static final Duration MAX_OBSERVATION_GAP = Duration.ofSeconds(1);

  private static final int QUESTIONS_PER_LIMIT = 8;

  private Duration lasting = Duration.ZERO;
  private Optional<MonoTime> nextQuestionAt = Optional.empty();
  private Epoch ofOtherPrimary = Epoch.NONE;
  private Optional<String> stopCause = Optional.empty();
  private Optional<MonoTime> observedAt = Optional.empty();
  // After a mere promise, a node goes on as before, so its last goal as primary still applies.
  private Optional<Goal.BePrimary> primaryGoal = Optional.empty();

  /** Starts the measurement again, because the primary has not been replaced. */
  void reset() {
    lasting = Duration.ZERO;
  }

  void onOtherPrimaryConfirmed(Epoch epoch) {
    ofOtherPrimary = epoch;
  }

  /** Returns whether the primary should ask its standbys now. */
  boolean beginQuestionIfDue(MonoTime now) {
    if (nextQuestionAt.filter(now::isBefore).isPresent()) {
      return false;
    }
    nextQuestionAt =
        primaryGoal
            .flatMap(Goal.BePrimary::isolationLimit)
            .map(limit -> Duration.ofNanos(limit.toNanos() / QUESTIONS_PER_LIMIT))
            .filter(interval -> lasting.compareTo(interval) >= 0)
            .map(now::plus);
    return nextQuestionAt.isPresent();
  }

  /**
   * Adds to the facts why this timer has stopped the server, for as long as the node's goal is
   * still to be primary.
   */
  LocalFacts explainStop(LocalFacts facts, Goal goal) {
    if (findPrimaryGoal(goal).isEmpty()) {
      stopCause = Optional.empty();
    }
    if (stopCause.isPresent()
        && facts.server() instanceof ObservedServer.Down
        && facts.trouble().isEmpty()) {
      return facts.withTrouble(
          Trouble.Kind.ISOLATED, "its agent has shut PostgreSQL down, because " + stopCause.get());
    }
    return facts;
  }

  /** Takes one observation of the server into account, and returns whether the server must stop. */
  boolean mustStopServer(Goal goal, ObservedServer server, MonoTime now) {
    primaryGoal = findPrimaryGoal(goal);
    Duration step = observedAt.map(now::since).orElse(Duration.ZERO);
    observedAt = Optional.of(now);
    if (server instanceof Unresponsive) {
      return false; // it may still serve clients, and its standbys are unknown
    }
    boolean alone =
        server instanceof Primary primary
            && primaryGoal.filter(terms -> lacksStandbys(terms.rule(), primary)).isPresent();
    lasting =
        alone
            ? lasting.plus(step.compareTo(MAX_OBSERVATION_GAP) < 0 ? step : MAX_OBSERVATION_GAP)
            : Duration.ZERO;
    if (server instanceof Primary) {
      stopCause = primaryGoal.flatMap(terms -> findStopCause(terms, alone));
      return stopCause.isPresent();
    }
    return false;
  }

  private Optional<String> findStopCause(Goal.BePrimary goal, boolean alone) {
    if (goal.epoch().isBefore(ofOtherPrimary)) {
      return Optional.of("another node had become primary");
    }
    return goal.isolationLimit()
        .filter(limit -> alone && lasting.compareTo(limit) >= 0)
        .map(limit ->
            "it had reached neither a leader of the managers nor enough standbys for %s (failover.isolation_limit)"
                .formatted(Amounts.formatMillis(limit.toMillis())));
  }

  private Optional<Goal.BePrimary> findPrimaryGoal(Goal goal) {
    return switch (goal) {
      case Goal.BePrimary terms -> Optional.of(terms);
      case Goal.PrepareSwitchover(Goal.BePrimary terms, _, _) -> Optional.of(terms);
      case Goal.PromiseOnly _ -> primaryGoal;
      case Goal.Enrol _,
          Goal.Bootstrap _,
          Goal.BeStandby _,
          Goal.Detached _,
          Goal.CatchUp _,
          Goal.FollowSource _,
          Goal.FollowStandbyLeader _,
          Goal.Drill _,
          Goal.StopPrimary _,
          Goal.Stopped _,
          Goal.Paused _,
          Goal.Observe _,
          Goal.Adopt _,
          Goal.Rebuild _ ->
          Optional.empty();
    };
  }

  /**
   * Whether fewer standbys are connected than a commit needs. This never holds for a primary that
   * needs none: there the policy's lease decides.
   */
  private static boolean lacksStandbys(DurabilityRule rule, Primary primary) {
    long connected =
        rule.syncStandbys().stream()
            .filter(a -> primary.findWalsender(a.applicationName()).isPresent())
            .count();
    return connected < rule.required();
  }
}
