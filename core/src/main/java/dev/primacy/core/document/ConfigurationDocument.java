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
import java.util.SortedMap;
import java.util.function.Predicate;

/** A configuration as keys with valid texts. Only {@link ConfigurationEdit} changes one. */
public final class ConfigurationDocument {

  private KeyValues values;
  private final SortedMap<String, String> parameters; // by their whole keys

  public ConfigurationDocument(ClusterConfiguration configuration) {
    values = KeyValues.of(configuration);
    parameters = configuration.postgres().listParametersByKey();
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
    keys.addAll(keys.indexOf(HBA.name()), parameters.keySet());
    return keys;
  }

  List<String> get(String key) {
    return parameters.containsKey(key)
        ? List.of(parameters.get(key))
        : ConfigurationKeys.find(key).flatMap(values::findTexts).orElse(List.of());
  }

  String getText(String key) {
    return String.join("\n", get(key));
  }

  int sizeInBytes() {
    return keys().stream().mapToInt(key -> (key + getText(key)).getBytes(UTF_8).length).sum();
  }

  void set(String key, List<String> texts) {
    if (ConfigurationKeys.toCommonKey(key).startsWith(PARAMETERS)) {
      parameters.put(key, texts.getFirst());
    } else {
      values = values.withTexts(ConfigurationKeys.find(key).orElseThrow(), texts);
    }
  }

  /** Gives these keys their defaults, and removes those that have none. */
  void reset(Predicate<String> keys) {
    parameters.keySet().removeIf(keys);
    for (ConfigurationKey<?> key : ConfigurationKeys.all()) {
      if (keys.test(key.name())) {
        values = values.withDefault(key);
      }
    }
  }
}
