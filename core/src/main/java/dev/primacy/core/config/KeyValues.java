package dev.primacy.core.config;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A value for each {@link ConfigurationKey}. The records of a configuration are made from it, so
 * each of their arguments names its key.
 */
public final class KeyValues {

  /** Every key has its default. */
  public static final KeyValues DEFAULTS = new KeyValues(new TreeMap<>());

  private final SortedMap<String, Object> byName;

  private KeyValues(SortedMap<String, Object> byName) {
    this.byName = byName;
  }

  /** The values that a configuration has. */
  public static KeyValues of(ClusterConfiguration configuration) {
    SortedMap<String, Object> byName = new TreeMap<>();
    ConfigurationKeys.all()
        .forEach(key -> byName.put(key.name(), key.field().apply(configuration)));
    return new KeyValues(byName);
  }

  /** The values that a policy has. All other keys have their defaults. */
  public static KeyValues of(Policy policy) {
    return of(ClusterConfiguration.createInitial(policy));
  }

  @SuppressWarnings("unchecked") // only a value of the key's own type is stored under its name
  public <T> T get(ConfigurationKey<T> key) {
    return (T) byName.getOrDefault(key.name(), key.defaultValue());
  }

  public <T> KeyValues with(ConfigurationKey<T> key, T value) {
    SortedMap<String, Object> changed = new TreeMap<>(byName);
    changed.put(key.name(), value);
    return new KeyValues(changed);
  }

  public <T> KeyValues withDefault(ConfigurationKey<T> key) {
    return with(key, key.defaultValue());
  }

  /** Returns a copy in which the key has this valid text, or these lines. */
  public <T> KeyValues withTexts(ConfigurationKey<T> key, List<String> texts) {
    return with(key, key.type().parse(String.join("\n", texts)).orElseThrow());
  }

  /** Returns the key's text, or its lines. It is empty if the document leaves the key out. */
  public <T> Optional<List<String>> findTexts(ConfigurationKey<T> key) {
    if (isDefault(key) && !key.showsDefault()) {
      return Optional.empty();
    }
    String text = key.type().format(get(key));
    return Optional.of(key.hasLines() ? text.lines().toList() : List.of(text));
  }

  boolean isDefault(ConfigurationKey<?> key) {
    return get(key).equals(key.defaultValue());
  }
}
