package dev.primacy.core.node;

import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.util.Optional;

/** Tells a server that was stopped because its lease expired from one that has crashed. */
final class LeaseStop {
  // This starts as true, because a new agent does not know what has stopped a server that it never
  // saw running.
  private boolean wasDown = true;
  private Optional<MonoTime> stoppedAt = Optional.empty();

  /** The agent's loop stops this server, which it has just observed without a valid lease. */
  void onStop(ObservedServer server, MonoTime now) {
    wasDown = wasDown && server instanceof ObservedServer.Down;
    onExpired(now);
  }

  /** A server that was down before its lease expired has ended for another reason. */
  void onExpired(MonoTime now) {
    if (!wasDown) {
      stoppedAt = Optional.of(now);
    }
  }

  /**
   * Must be called with each observation. While a server that was stopped for its expired lease is
   * down, adds that cause to the facts.
   */
  LocalFacts explain(LocalFacts facts, MonoTime observed) {
    ObservedServer server = facts.server();
    boolean isDown = server instanceof ObservedServer.Down;
    boolean runsAgain = !isDown && (wasDown || !(server instanceof ObservedServer.Unresponsive));
    wasDown = isDown;
    stoppedAt = stoppedAt.filter(at -> !(runsAgain && at.isBefore(observed)));
    return stoppedAt.isPresent()
            && server instanceof ObservedServer.Down down
            && down.end().isEmpty()
        ? facts.withStopByLease()
        : facts;
  }
}
