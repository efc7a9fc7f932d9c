package dev.primacy.core.speed;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * How fast a checkpoint may write without a queue at the disk. The pace rises slowly while test
 * writes stay quick, and is halved when one waits.
 *
 * @param quickest the shortest test write so far, which stands for a disk without a queue
 */
public record CheckpointPace(int pagesPerSecond, Duration quickest) {
  // On a disk that is busy anyway, the checkpoint must still end.
  private static final int LOWEST = 500;
  private static final int HIGHEST = 20_000;
  private static final Duration LONGEST_QUEUE = Duration.ofMillis(15);

  public static final CheckpointPace FIRST = new CheckpointPace(2 * LOWEST, Duration.ofMillis(20));

  /**
   * Returns the pace for the next step.
   *
   * @param wasUsed whether the checkpointer has written at this pace; otherwise a quick write says
   *     nothing about it
   */
  public CheckpointPace adapt(Duration testWrite, boolean wasUsed) {
    boolean hasWaited = testWrite.compareTo(quickest.plus(LONGEST_QUEUE)) > 0;
    int next =
        hasWaited ? pagesPerSecond / 2 : pagesPerSecond + (wasUsed ? pagesPerSecond / 20 : 0);
    return new CheckpointPace(
        Math.clamp(next, LOWEST, HIGHEST), Collections.min(List.of(quickest, testWrite)));
  }
}
