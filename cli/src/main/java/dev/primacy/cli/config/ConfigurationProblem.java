package dev.primacy.cli.config;

/**
 * One problem of a configuration: the place, the key, what is wrong, and how to fix it.
 *
 * @param key the full path of the key; empty for the file as a whole
 */
public record ConfigurationProblem(Place place, String key, String what, String fix) {

  /**
   * The place where a value is written.
   *
   * @param source the file or the environment variable
   * @param line counted from 1; 0 if the source has no lines
   */
  public record Place(String source, int line, int column) {

    @Override
    public String toString() {
      return line == 0 ? source : "%s:%d:%d".formatted(source, line, column);
    }
  }

  @Override
  public String toString() {
    return "%s: %s%s; %s".formatted(place, key.isEmpty() ? "" : key + ": ", what, fix);
  }
}
