package dev.primacy.core.config;

import java.util.function.Function;

/**
 * One key of a cluster's configuration. {@link ConfigurationKeys} declares them all.
 *
 * @param name the key as operators write it, such as {@code failover.delay}
 * @param showsDefault whether the document lists the key while it has its default
 * @param field reads the key's value from the record that keeps it
 * @param meaning the key's text in the reference, in Markdown
 */
public record ConfigurationKey<T>(
    String name,
    ValueType<T> type,
    T defaultValue,
    boolean showsDefault,
    Function<ClusterConfiguration, T> field,
    String meaning) {

  /** Whether the key has a list of lines instead of one value. */
  public boolean hasLines() {
    return type.equals(ValueType.LINES);
  }

  /** Returns the name, so that a message can mention the key. */
  @Override
  public String toString() {
    return name;
  }
}
