package dev.primacy.cli.config;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeType;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Turns a host's file and its environment variables into values that know their place. */
final class Yaml {

  private Yaml() {}

  /** Reads a file. If it is unusable, the problem is reported and the result is empty. */
  static Optional<SourceValue> readFile(Path file, ConfigurationProblems findings) {
    try {
      return Optional.of(wrapRoot(file.toString(), YamlFile.read(file)));
    } catch (YamlFile.Refusal e) {
      findings.add(e.problem);
      return Optional.empty();
    }
  }

  /** The same for the text of a file. */
  static Optional<SourceValue> parseFile(String name, String text, ConfigurationProblems findings) {
    try {
      return Optional.of(wrapRoot(name, YamlFile.parse(name, text)));
    } catch (YamlFile.Refusal e) {
      findings.add(e.problem);
      return Optional.empty();
    }
  }

  /** An empty file is a section without keys. */
  private static SourceValue wrapRoot(String name, Optional<Node> root) {
    return new SourceValue(
        "",
        root.orElseGet(() -> new ScalarNode(Tag.NULL, "", ScalarStyle.PLAIN)),
        new SourceValue.Source(name, true));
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
      Optional<Node> node =
          YamlFile.parse("", text).filter(n -> n.getNodeType() != NodeType.SCALAR);
      if (node.isPresent()) {
        return node.get();
      }
    } catch (YamlFile.Refusal e) {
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
}
