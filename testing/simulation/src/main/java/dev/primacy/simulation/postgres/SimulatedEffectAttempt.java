package dev.primacy.simulation.postgres;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * One attempt of a simulated agent to carry out an effect on its server, such as a promotion. It
 * consists of parts that run in order. The agent or the server can fail between any two.
 */
public final class SimulatedEffectAttempt {

  /** The state of an attempt. */
  public enum Progress {
    GOING,
    DONE,
    FAILED
  }

  /** One part of an effect. */
  interface Part {
    Outcome run();
  }

  /** The result of one part. */
  enum Outcome {
    DONE,
    /** Not finished yet. The part is run again, until the deadline. */
    WAIT,
    /** Not finished yet. The part is run again, without a deadline. */
    WAIT_WITHOUT_TIMEOUT,
    FAILED
  }

  private final String name;
  private final SimulatedServer server;
  private final Deque<Part> parts;
  private final Runnable onCancel;
  private int polls;

  /**
   * @param onCancel runs when the attempt is given up, so that no part takes effect later
   */
  SimulatedEffectAttempt(
      String name, SimulatedServer server, List<Part> parts, int polls, Runnable onCancel) {
    this.name = name;
    this.server = server;
    this.parts = new ArrayDeque<>(parts);
    this.polls = polls;
    this.onCancel = onCancel;
  }

  /** Runs the next part. */
  public Progress advance() {
    Part part = parts.peek();
    if (part == null) {
      return ended(true);
    }
    return switch (part.run()) {
      case DONE -> {
        parts.remove();
        yield parts.isEmpty() ? ended(true) : Progress.GOING;
      }
      case WAIT -> --polls > 0 ? Progress.GOING : ended(false);
      case WAIT_WITHOUT_TIMEOUT -> Progress.GOING;
      case FAILED -> ended(false);
    };
  }

  /** Ends the attempt early. */
  public Progress cancel() {
    onCancel.run();
    return ended(false);
  }

  private Progress ended(boolean done) {
    server.ended(done ? Optional.empty() : Optional.of(name + " failed"));
    return done ? Progress.DONE : Progress.FAILED;
  }
}
