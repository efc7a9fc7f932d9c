package dev.primacy.simulation.engine;

import java.util.List;
import java.util.SplittableRandom;

/** The random generator of one simulated run. All random values are drawn from the run's seed. */
public final class SeededRandom {

  private final SplittableRandom random;

  public SeededRandom(long seed) {
    random = new SplittableRandom(seed);
  }

  public boolean chance(double probability) {
    return probability > 0 && random.nextDouble() < probability;
  }

  /** Between {@code least} and {@code most}, both included. */
  public long between(long least, long most) {
    return least >= most ? least : random.nextLong(least, most + 1);
  }

  public int below(int bound) {
    return random.nextInt(bound);
  }

  public <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /**
   * Returns a duration as real operations have it: mostly near {@code usual}, now and then up to
   * {@code rarely}.
   */
  public long mostly(long usual, long rarely) {
    return random.nextInt(16) == 0 ? between(usual, rarely) : between(usual / 2, usual * 2);
  }
}
