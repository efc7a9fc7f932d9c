package dev.primacy.core.document;

import static dev.primacy.core.config.ConfigurationKeys.HBA;
import static dev.primacy.core.config.ConfigurationKeys.PARAMETERS;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ConfigurationKey;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A configuration as keys with valid texts. Only {@link ConfigurationEdit} changes one. */
public final class ConfigurationDocument {

  private KeyValues values;
  private final SortedMap<String, String> parameters;

  public ConfigurationDocument(ClusterConfiguration configuration) {
    values = KeyValues.of(configuration);
    parameters = new TreeMap<>(configuration.postgres().parameters());
  }

  Policy toPolicy() {
    return Policy.of(values);
  }

  PostgresConfiguration toPostgresConfiguration() {
    return PostgresConfiguration.of(values, parameters);
  }

  /** All keys that have a value, also a default one, in the order in which they are shown. */
  public List<Setting> listSettings() {
    return keys().stream().map(key -> new Setting(key, get(key), "")).toList();
  }

  List<String> keys() {
    List<String> keys = new ArrayList<>();
    for (ConfigurationKey<?> key : ConfigurationKeys.all()) {
      values.findTexts(key).ifPresent(_ -> keys.add(key.name()));
    }
    keys.addAll(
        keys.indexOf(HBA.name()), parameters.keySet().stream().map(PARAMETERS::concat).toList());
    return keys;
  }

  List<String> get(String key) {
    return key.startsWith(PARAMETERS)
        ? Optional.ofNullable(parameters.get(key.substring(PARAMETERS.length()))).stream().toList()
        : ConfigurationKeys.find(key).flatMap(values::findTexts).orElse(List.of());
  }

  String getText(String key) {
    return String.join("\n", get(key));
  }

  int sizeInBytes() {
    return keys().stream().mapToInt(key -> (key + getText(key)).getBytes(UTF_8).length).sum();
  }

  void set(String key, List<String> texts) {
    if (key.startsWith(PARAMETERS)) {
      parameters.put(key.substring(PARAMETERS.length()), texts.getFirst());
    } else {
      values = values.withTexts(ConfigurationKeys.find(key).orElseThrow(), texts);
    }
  }

  /** Gives these keys their defaults, and removes those that have none. */
  void reset(Predicate<String> keys) {
    parameters.keySet().removeIf(name -> keys.test(PARAMETERS + name));
    for (ConfigurationKey<?> key : ConfigurationKeys.all()) {
      if (keys.test(key.name())) {
        values = values.withDefault(key);
      }
    }
  }
}
