package dev.primacy.cli.config;

import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * A configuration value as written in the host's configuration file or in an environment variable,
 * with its place.
 *
 * @param key the full path, for example {@code manager.peers[0].api}
 * @param source the file or environment variable that it comes from
 */
record SourceValue(String key, Node node, Source source) {

  /**
   * The file or environment variable that values come from.
   *
   * @param hasLines whether lines and columns help to find a value; false for an environment
   *     variable
   */
  record Source(String name, boolean hasLines) {

    ConfigurationProblem.Place locateStart() {
      return new ConfigurationProblem.Place(name, hasLines ? 1 : 0, hasLines ? 1 : 0);
    }

    ConfigurationProblem.Place locate(Node node) {
      return node.getStartMark()
          .filter(mark -> hasLines)
          .map(mark ->
              new ConfigurationProblem.Place(name, mark.getLine() + 1, mark.getColumn() + 1))
          .orElse(locateStart());
    }
  }

  ConfigurationProblem.Place locate() {
    return source.locate(node);
  }

  boolean isAbsent() {
    return node instanceof ScalarNode && node.getTag().equals(Tag.NULL);
  }

  SourceValue createChild(String path, Node value) {
    return new SourceValue(path, value, source);
  }
}
