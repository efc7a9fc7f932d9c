package dev.primacy.cli.config;

import dev.primacy.core.document.SpellingSuggestion;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The environment variables that override keys of the host's configuration file. For example,
 * {@code PRIMACY_MANAGER_DATA_DIR} overrides {@code manager.data_dir}.
 */
final class EnvironmentOverrides {

  private static final String PREFIX = "PRIMACY_";
  private static final Pattern OURS =
      Pattern.compile(PREFIX + "(MANAGER|AGENT|AGENTS|TLS|INSECURE|LOG)_");

  private final SortedMap<String, String> variables = new TreeMap<>();
  private final SortedSet<String> asked = new TreeSet<>();

  EnvironmentOverrides(Map<String, String> environment) {
    environment.forEach((name, value) -> {
      if (name.startsWith(PREFIX)) {
        variables.put(name, value);
      }
    });
  }

  static String toVariableName(String key) {
    String name = key.replace("[", "_").replace("]", "").replace('.', '_');
    return PREFIX + name.toUpperCase(Locale.ROOT);
  }

  Optional<String> readValue(String key) {
    asked.add(toVariableName(key));
    return Optional.ofNullable(variables.get(toVariableName(key)));
  }

  /** The variables of all keys that were read so far. */
  SortedSet<String> requestedVariables() {
    return Collections.unmodifiableSortedSet(asked);
  }

  /** Whether a variable sets any key of the section. */
  boolean hasOverridesFor(String section) {
    String prefix = toVariableName(section) + "_";
    return variables.tailMap(prefix).keySet().stream().anyMatch(name -> name.startsWith(prefix));
  }

  /**
   * Reports variables that look like a key but match none. Other variables named {@code PRIMACY_…}
   * do not belong to the configuration.
   */
  void reportUnknown(ConfigurationProblems findings) {
    for (String name : variables.keySet()) {
      if (!asked.contains(name) && OURS.matcher(name).lookingAt()) {
        String fix =
            SpellingSuggestion.findClosest(name, asked)
                .map(close -> "did you mean " + close + "?")
                .orElse("unset it");
        findings.add(
            new ConfigurationProblem.Place(name, 0, 0),
            "",
            "matches no key of the configuration",
            fix);
      }
    }
  }
}
