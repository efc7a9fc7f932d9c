package dev.primacy.core.upkeep;

import java.io.IOException;
import java.sql.SQLException;

/** Lets a change happen only if the agent's mode allows its kind. */
public interface Gate {
  /** Makes a change. Work that it hands to another thread must pass the gate again. */
  @FunctionalInterface
  interface Action {
    void run() throws IOException, SQLException;
  }

  /** Runs the action in the caller's thread. Returns false if the mode refuses it. */
  boolean run(ChangeKind kind, Action action) throws IOException, SQLException;
}
