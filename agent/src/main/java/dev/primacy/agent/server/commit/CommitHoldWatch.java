package dev.primacy.agent.server.commit;

import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;

/** Runs a {@link CommitHold} for as long as the server is a primary with synchronous standbys. */
public final class CommitHoldWatch implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofMillis(5);

  private final LocalInstance instance;
  private volatile Optional<CommitHold> hold = Optional.empty();

  public CommitHoldWatch(LocalInstance instance) {
    this.instance = instance;
  }

  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(this::follow);
  }

  private void follow(Turn turn) throws IOException {
    // The hold's session would keep a smart shutdown from ending.
    Optional<Postmaster> open = instance.recentPostmaster().filter(Postmaster::acceptsSessions);
    // A server that cannot be observed may still be the primary, and then needs the hold most.
    boolean isNeeded =
        !(turn.server() instanceof ObservedServer.Standby)
            && turn.primary().filter(primary -> primary.standbyNames().isEmpty()).isEmpty();
    if (hold.isPresent()
        && !(isNeeded
            && open.map(Postmaster::incarnation).equals(hold.map(CommitHold::incarnation)))) {
      hold.get().beginEnd();
      hold = Optional.empty();
    }
    if (hold.isEmpty() && isNeeded && turn.primary().isPresent()) {
      hold = open.map(postmaster -> new CommitHold(instance, postmaster));
      hold.ifPresent(CommitHold::start);
    }
  }

  /** Waits until no backend is stopped any more. */
  @Override
  public void close() {
    Optional<CommitHold> last = hold;
    hold = Optional.empty();
    if (last.isPresent()) {
      last.get().beginEnd();
      try {
        var _ =
            Deadline.after(CommitHold.END_TIMEOUT.multipliedBy(2))
                .await(INTERVAL, last.get()::hasEnded);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
