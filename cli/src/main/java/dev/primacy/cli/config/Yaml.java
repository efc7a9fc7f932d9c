package dev.primacy.cli.config;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeType;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Parses YAML, and keeps the line and column of each value. */
final class Yaml {

  private Yaml() {}

  /** Parses a file. If it is not valid YAML, the problem is reported and the result is empty. */
  static Optional<SourceValue> parseFile(String name, String text, ConfigurationProblems findings) {
    SourceValue.Source source = new SourceValue.Source(name, true);
    try {
      Optional<Node> root = parseNode(text);
      if (root.isEmpty()) {
        findings.add(
            source.locateStart(), "", "is empty", "write a section manager: or agent: into it");
      }
      return root.map(node -> new SourceValue("", node, source));
    } catch (MarkedYamlEngineException e) {
      ConfigurationProblem.Place place =
          e.getProblemMark()
              .map(mark ->
                  new ConfigurationProblem.Place(name, mark.getLine() + 1, mark.getColumn() + 1))
              .orElse(source.locateStart());
      findings.add(place, "", "is not valid YAML: " + e.getProblem(), "correct this place");
    } catch (YamlEngineException e) {
      findings.add(
          source.locateStart(), "", "is not valid YAML: " + e.getMessage(), "correct the file");
    }
    return Optional.empty();
  }

  /**
   * Returns an environment variable's value as plain text. {@link #parseStructure(SourceValue)}
   * parses it if a list or a section is expected.
   */
  static SourceValue wrapVariable(String key, String text) {
    return new SourceValue(
        key,
        new ScalarNode(Tag.STR, text, ScalarStyle.PLAIN),
        new SourceValue.Source(EnvironmentOverrides.toVariableName(key), false));
  }

  /** Parses a variable's text as a list or a section; returns a value from the file unchanged. */
  static SourceValue parseStructure(SourceValue written) {
    if (written.source().hasLines() || !(written.node() instanceof ScalarNode scalar)) {
      return written;
    }
    return written.createChild(written.key(), parseStructure(scalar.getValue()));
  }

  private static Node parseStructure(String text) {
    try {
      Optional<Node> node = parseNode(text).filter(n -> n.getNodeType() != NodeType.SCALAR);
      if (node.isPresent()) {
        return node.get();
      }
    } catch (YamlEngineException e) {
      // An IPv6 address in brackets looks like a YAML list, but is not one.
      return parseCommaList(text);
    }
    return parseCommaList(text);
  }

  private static Node parseCommaList(String text) {
    List<Node> items =
        Arrays.stream(text.split(",", -1))
            .map(item -> (Node) new ScalarNode(Tag.STR, item.strip(), ScalarStyle.PLAIN))
            .toList();
    return new SequenceNode(Tag.SEQ, items, FlowStyle.FLOW);
  }

  private static Optional<Node> parseNode(String text) {
    return new Compose(LoadSettings.builder().build()).composeString(text);
  }
}
