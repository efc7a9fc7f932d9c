package dev.primacy.cli.document;

import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.cli.config.YamlFile;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.wire.ConfigurationMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Turns YAML and {@code KEY=VALUE} arguments into settings, which the managers then check. Every
 * value stays the text that was written: {@code on} is no boolean, and {@code 0600} no number.
 */
public final class DocumentReader {

  private final String source;
  private final List<Setting> settings = new ArrayList<>();
  private OptionalLong version = OptionalLong.empty();

  /**
   * The content of a file.
   *
   * @param version the version on which it is based, if it names one
   */
  public record Document(OptionalLong version, List<Setting> settings) {}

  private DocumentReader(String source) {
    this.source = source;
  }

  /** Reads a file, or standard input if the name is "-". */
  public static Document readFile(String name) {
    try {
      return readRoot(YamlFile.describeArgument(name), YamlFile.readArgument(name));
    } catch (YamlFile.Refusal e) {
      throw buildFailure(e.problem.toString());
    }
  }

  static Document parseText(String source, String yaml) {
    return readRoot(source, parseYaml(source, yaml));
  }

  private static Document readRoot(String source, Optional<Node> content) {
    DocumentReader reader = new DocumentReader(source);
    // An empty file often comes from a failed pipe. It must not reset everything.
    if (!(content.orElse(null) instanceof MappingNode root)) {
      throw buildFailure(
          source + " has no keys; write them as primacy config show does, or {} for all defaults");
    }
    reader.readSection("", root);
    return new Document(reader.version, List.copyOf(reader.settings));
  }

  /** Reads arguments of the form {@code KEY=VALUE}. */
  public static List<Setting> parseArguments(List<String> arguments) {
    DocumentReader reader = new DocumentReader("");
    arguments.forEach(reader::readArgument);
    return List.copyOf(reader.settings);
  }

  /** Returns the settings for a request, unless a manager would not even read so large a one. */
  public static List<ConfigurationSetting> toRequestSettings(List<Setting> settings) {
    List<ConfigurationSetting> written = ConfigurationMapper.writeSettings(settings);
    if (written.stream().mapToLong(ConfigurationSetting::getSerializedSize).sum()
        > 6L * ConfigurationEdit.MAX_BYTES) {
      throw buildFailure(
          "the configuration is too large; the limit is %d bytes"
              .formatted(ConfigurationEdit.MAX_BYTES));
    }
    return written;
  }

  private void readArgument(String argument) {
    int equals = argument.indexOf('=');
    if (equals < 1) {
      throw new CommandFailure(
          Exit.USAGE,
          "'%s' is not of the form KEY=VALUE, as in failover.delay=10s".formatted(argument));
    }
    String key = Setting.of(argument.substring(0, equals)).key();
    String value = argument.substring(equals + 1);
    if (ConfigurationKeys.hasLines(key) && value.startsWith("[")) {
      read(key, "", parseYaml(key, value).orElseThrow());
    } else {
      settings.add(Setting.of(key, PastedParameters.unquote(value)));
    }
  }

  private static Optional<Node> parseYaml(String source, String yaml) {
    try {
      return YamlFile.parse(source, yaml);
    } catch (YamlFile.Refusal e) {
      throw buildFailure(e.problem.toString());
    }
  }

  private void readSection(String prefix, MappingNode section) {
    Set<String> seen = new TreeSet<>();
    for (NodeTuple entry : section.getValue()) {
      String place = formatLocation(lineNumberOf(entry.getKeyNode()));
      if (!(entry.getKeyNode() instanceof ScalarNode name)) {
        throw buildFailure(place + ": this is not a key");
      }
      String key = Setting.of(prefix + name.getValue()).key();
      if (!seen.add(key)) {
        throw buildFailure(place + ": " + key + ": is written twice; remove one");
      }
      read(key, place, entry.getValueNode());
    }
  }

  private void read(String key, String place, Node value) {
    Setting empty = new Setting(key, List.of(), place);
    if (key.equals("version")) {
      readVersion(empty, value);
    } else if (value instanceof MappingNode section) {
      readSection(key + ".", section);
    } else if (value instanceof SequenceNode list) {
      readList(empty, list);
    } else if (value instanceof ScalarNode text && !text.getTag().equals(Tag.NULL)) {
      readText(empty, text);
    } else if (!ConfigurationKeys.isSection(key)) {
      settings.add(empty);
    }
  }

  private void readVersion(Setting at, Node value) {
    if (!(value instanceof ScalarNode number) || !number.getValue().matches("[0-9]{1,18}")) {
      throw buildFailure(
          at.formatProblem("write the number that primacy config show prints, or remove it"));
    }
    version = OptionalLong.of(Long.parseLong(number.getValue()));
  }

  private void readList(Setting at, SequenceNode list) {
    List<Setting> items = new ArrayList<>();
    for (Node item : list.getValue()) {
      if (!(item instanceof ScalarNode text)) {
        throw buildFailure(
            at.formatProblem(
                ConfigurationKeys.hasLines(at.key())
                    ? "write each line as one text, in quotes"
                    : "is not a list; remove the dashes"));
      }
      items.add(
          new Setting(at.key(), List.of(text.getValue()), formatLocation(lineNumberOf(item))));
    }
    if (ConfigurationKeys.hasLines(at.key()) && !items.isEmpty()) {
      settings.addAll(items);
    } else {
      settings.add(
          new Setting(
              at.key(), items.stream().map(item -> item.values().getFirst()).toList(), at.place()));
    }
  }

  private void readText(Setting at, ScalarNode text) {
    if (ConfigurationKeys.hasLines(at.key())) {
      settings.addAll(splitPastedLines(at, text));
    } else if (ConfigurationKeys.isParameterSection(at.key())) {
      settings.addAll(PastedParameters.read(splitPastedLines(at, text)));
    } else {
      settings.add(new Setting(at.key(), List.of(text.getValue()), at.place()));
    }
  }

  /** Returns one setting for each line of a text block that is neither empty nor a comment. */
  private List<Setting> splitPastedLines(Setting at, ScalarNode block) {
    if (block.getScalarStyle() == ScalarStyle.FOLDED) {
      throw buildFailure(at.formatProblem("> would join the lines; write | instead"));
    }
    List<String> lines = block.getValue().lines().map(String::strip).toList();
    boolean keepsLines = block.getScalarStyle() == ScalarStyle.LITERAL;
    return IntStream.range(0, lines.size())
        .filter(i -> !lines.get(i).isEmpty() && !lines.get(i).startsWith("#"))
        .mapToObj(i ->
            new Setting(
                at.key(),
                List.of(lines.get(i)),
                keepsLines ? formatLocation(lineNumberOf(block) + 1 + i) : at.place()))
        .toList();
  }

  private static int lineNumberOf(Node node) {
    return node.getStartMark().map(Mark::getLine).orElse(0);
  }

  private String formatLocation(int linesBefore) {
    return source.isEmpty() ? "" : source + ":" + (linesBefore + 1);
  }

  static CommandFailure buildFailure(String what) {
    return new CommandFailure(Exit.FAILED, "nothing was changed: " + what);
  }
}
