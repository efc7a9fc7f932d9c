package dev.primacy.core.reconciliation;

import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.util.Optional;

/**
 * What the agent knows in one turn of its loop, after it has observed the server.
 *
 * @param closed whether the server is a standby that accepts no connections
 */
public record Turn(LocalFacts facts, Goal goal, MonoTime now, boolean closed) {
  public ObservedServer server() {
    return facts.server();
  }

  /** Returns the server if it is a standby that answers queries. */
  public Optional<ObservedServer.Standby> standby() {
    return !closed && server() instanceof ObservedServer.Standby standby
        ? Optional.of(standby)
        : Optional.empty();
  }

  /** Returns the server if it is a primary. */
  public Optional<ObservedServer.Primary> primary() {
    return server() instanceof ObservedServer.Primary primary
        ? Optional.of(primary)
        : Optional.empty();
  }

  /** Whether an operator has paused this node. */
  public boolean isPaused() {
    return goal.isPaused();
  }

  /** Whether the server answers queries. */
  public boolean answers() {
    return primary().isPresent() || standby().isPresent();
  }

  /** Returns the end of the server's WAL; zero unless it answers. */
  public Lsn walEnd() {
    return primary()
        .map(ObservedServer.Primary::flushed)
        .or(() -> standby().map(s -> s.end().lsn()))
        .orElse(Lsn.ZERO);
  }
}
