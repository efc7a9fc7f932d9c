package dev.primacy.agent.managers;

import dev.primacy.api.Refusal;
import dev.primacy.core.id.Address;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntSupplier;

/**
 * Collects the managers' permanent refusals of this agent, such as a node name that another agent
 * uses. If most managers refuse it for a while, the agent ends. Otherwise it would take the other
 * agent's place as soon as that one restarts.
 */
public final class ManagerRefusals {

  private static final Duration MIN_DURATION = Duration.ofSeconds(2);
  // A refused agent reconnects within half a second. A refusal that is older than this was not
  // repeated.
  private static final Duration MAX_AGE = Duration.ofMillis(1500);

  private record RefusalPeriod(long since, long last) {}

  private final IntSupplier managers;
  // Guarded by this. The keys are the managers' addresses.
  private final SortedMap<String, RefusalPeriod> periods = new TreeMap<>();

  /**
   * @param managers the present number of managers
   */
  public ManagerRefusals(IntSupplier managers) {
    this.managers = managers;
  }

  /** Adds a refusal. Returns the reason to end if the agent must end now. */
  public synchronized Optional<String> add(Address manager, Refusal refusal, long nanos) {
    if (!isFinal(refusal.reason())) {
      return Optional.empty();
    }
    periods.values().removeIf(s -> nanos - s.last > MAX_AGE.toNanos());
    periods.merge(
        manager.toString(),
        new RefusalPeriod(nanos, nanos),
        (before, _) -> new RefusalPeriod(before.since, nanos));
    long refusing =
        periods.values().stream().filter(s -> nanos - s.since >= MIN_DURATION.toNanos()).count();
    return refusing * 2 > managers.getAsInt() ? Optional.of(refusal.message()) : Optional.empty();
  }

  private static boolean isFinal(Refusal.Reason reason) {
    return switch (reason) {
      case FOREIGN_DATA, NODE_CLAIMED_TWICE, BAD_NAME, UNSUPPORTED -> true;
      // These may be temporary. For example, the cluster may be created soon, or the manager has
      // just started and does not know it yet.
      case UNKNOWN_CLUSTER,
          NOT_ALLOWED,
          REVOKED,
          NOT_LEADER,
          NO_LEADER,
          UNKNOWN_NODE,
          UNKNOWN_OPERATION,
          NAME_TAKEN,
          BAD_MESSAGE,
          NOT_READY,
          TOO_EARLY,
          NEEDS_CONFIRMATION,
          STALE,
          OUTCOME_UNKNOWN,
          OVERLOADED,
          OTHER ->
          false;
    };
  }
}
