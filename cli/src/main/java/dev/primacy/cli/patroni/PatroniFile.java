package dev.primacy.cli.patroni;

import dev.primacy.cli.config.YamlFile;
import dev.primacy.core.config.ValueType;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * The keys of one of Patroni's YAML files, written with dots. It remembers which ones were taken,
 * so that none is dropped silently. No message quotes the file, because it holds passwords.
 */
final class PatroniFile {

  private final String name;
  private final Map<String, List<String>> values = new LinkedHashMap<>();
  // Also the keys without a value: an empty list in the host's file hides the cluster's list.
  private final Set<String> written = new TreeSet<>();
  private final Set<String> taken = new TreeSet<>();
  private final Set<String> repeated = new TreeSet<>();

  private PatroniFile(String name) {
    this.name = name;
  }

  /** Reads a file, or standard input if the path is "-". */
  static PatroniFile read(String path) {
    PatroniFile file = new PatroniFile(YamlFile.describeArgument(path));
    try {
      if (!(YamlFile.readArgument(path).orElse(null) instanceof MappingNode keys)) {
        throw buildFailure(
            file.name
                + " has no keys; give patroni.yml, and then the output of patronictl show-config");
      }
      file.add("", keys);
      return file;
    } catch (YamlFile.Refusal e) {
      throw buildFailure(
          e.isSyntaxError
              ? e.problem.place()
                  + ": is not valid YAML; give the file that Patroni runs with, not a template"
              : e.problem.toString());
    }
  }

  private void add(String key, Node node) {
    written.add(key);
    if (node instanceof MappingNode section) {
      // The keys of a section override those that << merges into it.
      section.getValue().stream()
          .filter(entry -> readKey(entry).equals("<<"))
          .forEach(entry -> add(key, entry.getValueNode()));
      // Patroni's parser takes only the last of two equal keys, even if they are sections.
      Map<String, Node> last = new LinkedHashMap<>();
      for (NodeTuple entry : section.getValue()) {
        String below = key.isEmpty() ? readKey(entry) : key + "." + readKey(entry);
        if (!readKey(entry).equals("<<") && last.put(below, entry.getValueNode()) != null) {
          repeated.add(below);
        }
      }
      last.forEach((below, value) -> {
        values.remove(below);
        add(below, value);
      });
    } else if (node instanceof SequenceNode list) {
      list.getValue().forEach(item -> add(key, item));
    } else if (node instanceof ScalarNode text
        && !text.getTag().equals(Tag.NULL)
        && !(text.isPlain() && text.getValue().equals("~"))) {
      values
          .computeIfAbsent(key, _ -> new ArrayList<>())
          .add(text.getValue().replaceFirst("\n$", ""));
    }
  }

  /**
   * Keys are printed, and a forgotten space makes a value part of its key: {@code password:abc}.
   */
  private static String readKey(NodeTuple entry) {
    return entry.getKeyNode() instanceof ScalarNode key
        ? key.getValue().replaceFirst("(?s)[^\\w.<-].*", "?")
        : "?";
  }

  /** Whether the file has this key or section. */
  boolean has(String key) {
    return values.containsKey(key) || !listKeysIn(key).isEmpty();
  }

  /** Like {@link #has}, but an empty list or section counts too. */
  boolean mentions(String key) {
    return written.contains(key);
  }

  /** Changes a key, as if the file had these items for it. */
  void put(String key, List<String> items) {
    remove(key);
    written.add(key);
    if (!items.isEmpty()) {
      values.put(key, items);
    }
  }

  /** Ignores the case of the key, as PostgreSQL does for parameters. */
  void remove(String key) {
    written.removeIf(key::equalsIgnoreCase);
    values.keySet().removeIf(key::equalsIgnoreCase);
  }

  /** Returns the keys of a section, without its name. */
  List<String> listKeysIn(String section) {
    return values.keySet().stream()
        .filter(key -> key.startsWith(section + "."))
        .map(key -> key.substring(section.length() + 1))
        .toList();
  }

  /**
   * Returns a value, and leaves its key among the {@link #listUnconsumedKeys}. The items of a list
   * are joined by commas.
   */
  Optional<String> peek(String key) {
    return Optional.ofNullable(values.get(key)).map(items -> String.join(",", items));
  }

  Optional<String> consume(String key) {
    taken.add(key);
    return peek(key);
  }

  List<String> consumeList(String key) {
    taken.add(key);
    return values.getOrDefault(key, List.of());
  }

  String consumeRequired(String key) {
    return consume(key)
        .orElseThrow(() ->
            buildKeyFailure(
                key,
                "is missing; if Patroni gets it from a PATRONI_* variable, write it into a copy of the file"));
  }

  boolean consumeBoolean(String key) {
    return ValueType.SWITCH
        .parser()
        .apply(consume(key).orElse("off"))
        .orElseThrow(() -> buildKeyFailure(key, "is neither true nor false; correct it"));
  }

  long consumeNumber(String key, long otherwise) {
    Optional<String> number = consume(key);
    if (number.isPresent() && !number.get().matches("-?\\d{1,18}")) {
      throw buildKeyFailure(key, "is not a whole number; correct it");
    }
    return number.map(Long::parseLong).orElse(otherwise);
  }

  PatroniFile consumeSection(String section) {
    PatroniFile part = new PatroniFile(name);
    listKeysIn(section).forEach(key -> part.values.put(key, consumeList(section + "." + key)));
    written.stream()
        .filter(key -> key.startsWith(section + "."))
        .forEach(key -> part.written.add(key.substring(section.length() + 1)));
    return part;
  }

  /**
   * Returns this file if it mentions the key, and else the other file. Patroni combines its two
   * configurations in the same way.
   */
  PatroniFile chooseFileWithKey(PatroniFile other, String key) {
    return mentions(key) ? this : other;
  }

  /** Whether this dynamic configuration names the source of a standby cluster. */
  boolean isStandbyCluster() {
    return Stream.of("host", "port", "restore_command")
        .anyMatch(key -> !peek("standby_cluster." + key).orElse("").isBlank());
  }

  /** Returns the keys that nobody has taken. */
  List<String> listUnconsumedKeys() {
    return values.keySet().stream().filter(key -> !taken.contains(key)).toList();
  }

  Set<String> repeatedKeys() {
    return repeated;
  }

  CommandFailure buildKeyFailure(String key, String what) {
    return buildFailure(name + ": " + key + " " + what);
  }

  static CommandFailure buildFailure(String what) {
    return new CommandFailure(Exit.FAILED, "nothing was written: " + what);
  }
}
