package dev.primacy.core.reconciliation;

import java.io.IOException;

/** Lets a change happen only if the agent's mode allows its kind. */
public interface Gate {
  /** Makes a change. Work that it hands to another thread must pass the gate again. */
  @FunctionalInterface
  interface Action<E extends Exception> {
    void run() throws IOException, E;
  }

  /** Runs the action in the caller's thread. Returns false if the mode refuses it. */
  <E extends Exception> boolean run(ChangeKind kind, Action<E> action) throws IOException, E;
}
