package dev.primacy.core.decision;

import dev.primacy.core.config.Policy;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The waits of a failover that only hope for a better choice, in the order in which they are
 * checked. A node could already be promoted, and would lose no more than the policy or an operator
 * has accepted. So each wait has a time limit.
 *
 * <p>The comments of the constants appear in docs/reference/failover-waits.md.
 */
public enum BetterChoiceWait {
  /**
   * One primary after another has crashed, perhaps because of a query. The last one gets time to
   * start again.
   */
  CRASHED_PRIMARY(NoActionReason.TOO_MANY_FAILOVERS, TimeLimit.BACKOFF),

  /**
   * The new primary would have too few synchronous standbys to commit, and another node is on its
   * way, usually the old primary.
   */
  SYNCHRONOUS_STANDBY(NoActionReason.WAITING_FOR_OLD_PRIMARY, TimeLimit.BUSY),

  /**
   * The choice would lose asynchronous commits, as the limit on the lag allows. But a node that may
   * hold them is on its way.
   */
  KNOWN_WAL(NoActionReason.WAITING_FOR_OLD_PRIMARY, TimeLimit.KNOWN_WAL),

  /**
   * The target of a switchover or of a forced failover, or a primary that was stopped in a pause,
   * can still become a candidate.
   */
  PREFERRED_NODE(NoActionReason.WAITING_FOR_TARGET, TimeLimit.PROGRESS_TIMEOUT),

  /**
   * An operator restarts the primary, and wants no other. A start with much shared memory takes
   * long.
   */
  RESTARTING_PRIMARY(NoActionReason.WAITING_FOR_TARGET, TimeLimit.BUSY),

  /**
   * The preferred node's agent has only just lost its connection, and the other choice would have
   * too few synchronous standbys.
   */
  PREFERRED_AGENT(NoActionReason.WAITING_FOR_TARGET, TimeLimit.BUSY),

  /**
   * A standby that is still detaching would rank higher, or may hold more WAL. Without this wait,
   * the quickest agent would win, whatever the tags say.
   */
  BETTER_STANDBY(NoActionReason.WAITING_FOR_BETTER_CHOICE, TimeLimit.RESPONSE_TIMEOUT),

  /**
   * The choice is a delayed standby, whose promotion takes long and ends its delay. Another node is
   * on its way.
   */
  ALTERNATIVE_TO_DELAYED_STANDBY(
      NoActionReason.WAITING_FOR_BETTER_CHOICE, TimeLimit.PROGRESS_TIMEOUT),

  /**
   * The chosen server has just started, and its agent has yet to inspect it for defects, such as a
   * missing library.
   */
  INSPECTION(NoActionReason.WAITING_FOR_BETTER_CHOICE, TimeLimit.RESPONSE_TIMEOUT),

  /**
   * The choice has a serious defect, and a fitter node is on its way, such as a crashed primary
   * that starts again.
   */
  FITTER_NODE(NoActionReason.WAITING_FOR_BETTER_CHOICE, TimeLimit.PROGRESS_TIMEOUT),

  /**
   * Tags or zones leave only another node enough synchronous standbys, and an agent has only just
   * lost its connection.
   */
  NODE_WITH_STANDBYS(NoActionReason.WAITING_FOR_BETTER_CHOICE, TimeLimit.BUSY),

  /**
   * Commits may not fall back to asynchronous, and the new primary could commit only with the old
   * one as its standby. That node is silent or slow, and might need a whole clone after a
   * promotion.
   */
  OLD_PRIMARY_AS_STANDBY(NoActionReason.OLD_PRIMARY_NEEDED_AS_STANDBY, TimeLimit.REBOOT);

  /** The longest time of a wait. All limits count from BEGIN, so they do not add up. */
  public enum TimeLimit {
    RESPONSE_TIMEOUT,
    PROGRESS_TIMEOUT,
    KNOWN_WAL,
    BUSY,
    REBOOT,
    BACKOFF;

    public Duration compute(Policy.Times times, Policy.Budget budget) {
      return switch (this) {
        case RESPONSE_TIMEOUT -> times.responseTimeout();
        case PROGRESS_TIMEOUT -> times.progressTimeout();
        case KNOWN_WAL -> times.knownWalTimeout();
        case BUSY -> times.busyTimeout();
        case REBOOT -> times.rebootTimeout();
        case BACKOFF -> budget.longestDelay();
      };
    }
  }

  private final NoActionReason reason;
  private final TimeLimit timeLimit;

  BetterChoiceWait(NoActionReason reason, TimeLimit timeLimit) {
    this.reason = reason;
    this.timeLimit = timeLimit;
  }

  public NoActionReason reason() {
    return reason;
  }

  public TimeLimit timeLimit() {
    return timeLimit;
  }

  static Optional<BetterChoiceWait> findFirst(ProvisionalChoice choice) {
    return Stream.of(values()).filter(wait -> wait.applies(choice)).findFirst();
  }

  boolean applies(ProvisionalChoice choice) {
    ClusterView view = choice.view();
    if (view.hasOperationLasted(timeLimit.compute(view.times(), view.state().policy().budget()))) {
      return false;
    }
    return switch (this) {
      case CRASHED_PRIMARY -> choice.isCrashedPrimaryExpected();
      case SYNCHRONOUS_STANDBY -> choice.lacksStandbys() && choice.isStandbyOrWalExpected();
      case KNOWN_WAL -> choice.losesKnownWal() && choice.isStandbyOrWalExpected();
      case PREFERRED_NODE -> !view.state().isRestarting() && choice.isPreferredNodeExpected();
      case RESTARTING_PRIMARY -> view.state().isRestarting() && choice.isPreferredNodeExpected();
      case PREFERRED_AGENT -> choice.lacksStandbys() && choice.isPreferredAgentReconnecting();
      case BETTER_STANDBY -> !choice.isDelayed() && choice.isBetterNodeExpected();
      case ALTERNATIVE_TO_DELAYED_STANDBY -> choice.isDelayed() && choice.isBetterNodeExpected();
      case INSPECTION -> choice.isInspectionOutdated() && choice.hasAlternative();
      case FITTER_NODE -> choice.isFitterNodeExpected();
      case NODE_WITH_STANDBYS -> choice.isNodeWithStandbysExpected();
      case OLD_PRIMARY_AS_STANDBY -> choice.lacksStandbys() && choice.needsOldPrimaryAsStandby();
    };
  }
}
