package dev.primacy.benchmarks;

import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.Trial;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** All trials of one fault with one failover tool. */
record Series(FaultScenario scenario, Tool tool, List<Trial.Result> trials) {

  private static final Comparator<Series> ORDER =
      Comparator.comparing(Series::scenario).thenComparing(Series::tool);

  /** The failover tool that runs the cluster. */
  enum Tool {
    PRIMACY,
    PATRONI;

    @Override
    public String toString() {
      return name().charAt(0) + name().substring(1).toLowerCase(Locale.ROOT);
    }
  }

  /** Joins the series that differ only in their cluster, and sorts the result. */
  static List<Series> joinClusters(List<Series> all) {
    Map<Series, Series> joined = new TreeMap<>(ORDER);
    all.forEach(series -> joined.merge(series, series, Series::withTrialsOf));
    return List.copyOf(joined.values());
  }

  private Series withTrialsOf(Series other) {
    return new Series(
        scenario, tool, Stream.concat(trials.stream(), other.trials.stream()).toList());
  }

  int acknowledged() {
    return trials.stream().mapToInt(Trial.Result::acknowledged).sum();
  }

  int lost() {
    return trials.stream().mapToInt(Trial.Result::lost).sum();
  }

  /** Returns the lower of the two middle values if their number is even. */
  static long median(Collection<Long> figures) {
    return figures.stream().sorted().skip((figures.size() - 1) / 2).findFirst().orElse(0L);
  }
}
