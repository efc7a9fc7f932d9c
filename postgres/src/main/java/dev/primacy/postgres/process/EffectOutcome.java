package dev.primacy.postgres.process;

import dev.primacy.os.NoSpaceException;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.sql.SQLException;

/** The result of one attempt to carry out an effect. An unknown result counts as failed. */
public sealed interface EffectOutcome {

  EffectOutcome DONE = new Done();

  /** The next step of an effect, which runs only if the steps before it succeeded. */
  @FunctionalInterface
  interface Attempt {
    EffectOutcome run() throws SQLException, IOException;
  }

  /** Runs {@code next} if this step succeeded. Otherwise returns this failure. */
  EffectOutcome then(Attempt next) throws SQLException, IOException;

  record Done() implements EffectOutcome {
    @Override
    public EffectOutcome then(Attempt next) throws SQLException, IOException {
      return next.run();
    }
  }

  /** What a failure is due to, as far as a decision depends on it. */
  enum Cause {
    /** A program has ended with an error, which the reason quotes. */
    PROGRAM,
    /** A write was not tried, because the disk is nearly full. */
    NO_SPACE,
    OTHER
  }

  record Failed(String reason, Cause cause) implements EffectOutcome {
    @Override
    public EffectOutcome then(Attempt next) {
      return this;
    }
  }

  static EffectOutcome failed(String reason) {
    return new Failed(reason, Cause.OTHER);
  }

  static Failed failed(String reason, Exception cause) {
    return new Failed(reason, cause instanceof NoSpaceException ? Cause.NO_SPACE : Cause.OTHER);
  }

  static EffectOutcome of(ProgramRunner.Ended program) {
    Cause cause = program.exitCode().isPresent() ? Cause.PROGRAM : Cause.OTHER;
    return program.failure().<EffectOutcome>map(reason -> new Failed(reason, cause)).orElse(DONE);
  }

  /** Converts the result of a wait: done, or failed with the reason {@code otherwise}. */
  static EffectOutcome doneIf(boolean done, String otherwise) {
    return done ? DONE : failed(otherwise);
  }
}
