package dev.primacy.postgres.gate;

import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Gate;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Carries out every change of a server or its files, if the agent's mode allows its {@link
 * ChangeKind}. Any thread may call it.
 *
 * <p>It is no lock: neither a change nor a new mode ever waits for another change. So a hung change
 * cannot delay a fence. It only delays the confirmation of a pause or release.
 */
public final class ChangeGate implements Gate {
  private final List<ChangeKind> running = new ArrayList<>();
  private volatile AgentMode mode = AgentMode.OBSERVED;

  /** An {@link Action} that returns something. */
  @FunctionalInterface
  public interface ChangeWithResult<T> {
    T run() throws IOException, SQLException;
  }

  @Override
  public <E extends Exception> boolean run(ChangeKind kind, Action<E> change)
      throws IOException, E {
    if (!tryBegin(kind)) {
      return false;
    }
    try {
      change.run();
      return true;
    } finally {
      finish(kind);
    }
  }

  /** Runs the change in the caller's thread. Returns empty if the mode refuses it. */
  public <T> Optional<T> call(ChangeKind kind, ChangeWithResult<T> change)
      throws IOException, SQLException {
    if (!tryBegin(kind)) {
      return Optional.empty();
    }
    try {
      return Optional.of(change.run());
    } finally {
      finish(kind);
    }
  }

  private synchronized boolean tryBegin(ChangeKind kind) {
    return allows(kind) && running.add(kind);
  }

  private synchronized void finish(ChangeKind kind) {
    running.remove(kind);
  }

  /** Like {@link #run}, for a change that handles its own failures. */
  public void runUnchecked(ChangeKind kind, Action<SQLException> change) {
    var _ =
        callUnchecked(
            kind,
            () -> {
              change.run();
              return true;
            });
  }

  /** Like {@link #call}, for a change that handles its own failures. */
  public <T> Optional<T> callUnchecked(ChangeKind kind, ChangeWithResult<T> change) {
    try {
      return call(kind, change);
    } catch (IOException | SQLException e) {
      throw new IllegalStateException("a change has not handled its failure: " + kind, e);
    }
  }

  /**
   * Whether the current mode allows this kind of change. A long change can ask in order to end
   * early, or to skip its preparation. The answer is no permission to make the change.
   */
  public boolean allows(ChangeKind kind) {
    return kind.isAllowedIn(mode);
  }

  public AgentMode mode() {
    return mode;
  }

  /** Applies to all changes that have not begun yet. */
  public synchronized void setMode(AgentMode next) {
    mode = next;
  }

  /**
   * Returns a change that began in an earlier mode and still runs, although this one refuses it.
   */
  public synchronized Optional<ChangeKind> findUnfinishedChange() {
    return running.stream().filter(kind -> !allows(kind)).findFirst();
  }
}
