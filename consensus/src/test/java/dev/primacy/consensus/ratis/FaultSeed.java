package dev.primacy.consensus.ratis;

import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * The seed of a test with random faults: {@code -Draft.seed} is a number, or {@code fresh}. The
 * seed is printed, and is part of the message of a failure.
 */
final class FaultSeed implements TestExecutionExceptionHandler {

  static final int ROUNDS = Integer.getInteger("raft.rounds", 1);

  private final long seed = choose(System.getProperty("raft.seed", "1"));

  private static long choose(String option) {
    return option.equals("fresh")
        ? ThreadLocalRandom.current().nextLong(Long.MAX_VALUE)
        : Long.parseLong(option);
  }

  Random createRandom() {
    System.out.println(describe());
    return new Random(seed);
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure) {
    throw new AssertionError(describe() + "; " + failure.getMessage(), failure);
  }

  private String describe() {
    return "to repeat these faults: -Draft.seed=%d -Draft.rounds=%d".formatted(seed, ROUNDS);
  }
}
