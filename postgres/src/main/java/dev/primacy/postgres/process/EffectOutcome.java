package dev.primacy.postgres.process;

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

  record Failed(String reason) implements EffectOutcome {
    @Override
    public EffectOutcome then(Attempt next) {
      return this;
    }
  }

  static EffectOutcome failed(String reason) {
    return new Failed(reason);
  }

  static EffectOutcome of(ProgramRunner.Ended program) {
    return program.failure().map(EffectOutcome::failed).orElse(DONE);
  }

  /** Converts the result of a wait: done, or failed with the reason {@code otherwise}. */
  static EffectOutcome doneIf(boolean done, String otherwise) {
    return done ? DONE : new Failed(otherwise);
  }
}
