package dev.primacy.cli.config;

import java.util.Comparator;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The problems found in a configuration. Reading continues after each one, so that one run reports
 * all of them.
 */
final class ConfigurationProblems {

  private static final Comparator<ConfigurationProblem> BY_PLACE =
      Comparator.comparing((ConfigurationProblem problem) -> problem.place().source())
          .thenComparingInt(problem -> problem.place().line())
          .thenComparingInt(problem -> problem.place().column())
          .thenComparing(ConfigurationProblem::key)
          .thenComparing(ConfigurationProblem::what);

  private final SortedSet<ConfigurationProblem> problems = new TreeSet<>(BY_PLACE);

  void add(ConfigurationProblem.Place place, String key, String what, String fix) {
    problems.add(new ConfigurationProblem(place, key, what, fix));
  }

  void add(ConfigurationProblem problem) {
    problems.add(problem);
  }

  void add(SourceValue setting, String what, String fix) {
    add(setting.locate(), setting.key(), what, fix);
  }

  boolean isEmpty() {
    return problems.isEmpty();
  }

  List<ConfigurationProblem> sorted() {
    return List.copyOf(problems);
  }
}
