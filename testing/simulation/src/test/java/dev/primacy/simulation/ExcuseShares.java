package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.simulation.search.Excuse;
import dev.primacy.simulation.search.RunStatistics;
import java.util.Locale;

/** Prints how many runs needed each excuse, and fails if an excuse has become more common. */
final class ExcuseShares {
  private ExcuseShares() {}

  static void check(RunStatistics.Numbers sum) {
    for (Excuse excuse : Excuse.values()) {
      long runs = sum.excuses().getOrDefault(excuse, 0L);
      System.out.printf(
          Locale.ROOT,
          "%-22s %5d runs, %4.1f%%, at most %d runs%n",
          excuse,
          runs,
          100.0 * runs / sum.runs(),
          computeCap(excuse, sum.runs()));
    }
    sum.excuses()
        .forEach((excuse, runs) ->
            assertThat(runs)
                .as("runs with " + excuse)
                .isLessThanOrEqualTo(computeCap(excuse, sum.runs())));
  }

  /** Any change of the code draws other runs. Chance alone must not fail a short search. */
  private static long computeCap(Excuse excuse, long runs) {
    double expected = runs * capInPercent(excuse) / 100;
    return Math.round(expected + 3 * Math.sqrt(expected) + 2);
  }

  private static double capInPercent(Excuse excuse) {
    return switch (excuse) {
      case LOST_AFTER_PAUSE, TOO_FEW_STANDBYS, ALL_DATA_LOST -> 5;
      case TOO_FEW_WITNESSES, LOSS_ABOVE_LIMIT, LOSS_UNKNOWN, NO_FENCE -> 3;
      case STANDBYS_EXCLUDED, NONE_MAY_BE_PROMOTED -> 2;
      case NEWEST_WAL_EXCLUDED, SITE_WAL_LOST, NEWEST_RECORD_LOST -> 1;
    };
  }
}
