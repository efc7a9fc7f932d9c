package dev.primacy.cli.config;

import dev.primacy.core.document.SpellingSuggestion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * One section of the host's configuration file, whose keys are read one by one. An environment
 * variable overrides the file. A key that is never read counts as unknown, so no separate list of
 * valid keys is needed.
 */
final class Section {

  private final String path;
  private final ConfigurationProblem.Place place;
  private final ParseContext reading;
  private final SortedMap<String, SourceValue> given = new TreeMap<>();
  private final SortedMap<String, ConfigurationProblem.Place> places = new TreeMap<>();
  private final TreeSet<String> asked = new TreeSet<>();

  /** The objects that all sections of one file share. */
  record ParseContext(
      ConfigurationProblems findings, EnvironmentOverrides environment, boolean mayRunPrograms) {
    ParseContext(ConfigurationProblems findings, EnvironmentOverrides environment) {
      this(findings, environment, true);
    }
  }

  Section(String path, ConfigurationProblem.Place place, ParseContext reading) {
    this.path = path;
    this.place = place;
    this.reading = reading;
  }

  static Section of(SourceValue written, ParseContext reading) {
    SourceValue setting = Yaml.parseStructure(written);
    Section section = new Section(setting.key(), setting.locate(), reading);
    if (setting.node() instanceof MappingNode mapping) {
      mapping.getValue().forEach(entry -> section.addEntry(setting, entry));
    } else if (!setting.isAbsent()) {
      reading.findings.add(setting, "is not a section", "write `key: value` lines below it");
    }
    return section;
  }

  boolean mayRunPrograms() {
    return reading.mayRunPrograms();
  }

  private void addEntry(SourceValue parent, NodeTuple entry) {
    ConfigurationProblem.Place at = parent.source().locate(entry.getKeyNode());
    if (!(entry.getKeyNode() instanceof ScalarNode name)) {
      reading.findings.add(at, path, "has a key that is not a plain word", "write `key: value`");
      return;
    }
    SourceValue setting = parent.createChild(qualifyKey(name.getValue()), entry.getValueNode());
    ConfigurationProblem.Place before = places.putIfAbsent(name.getValue(), at);
    if (before != null) {
      reading.findings.add(at, setting.key(), "is written twice, first at " + before, "remove one");
    } else {
      given.put(name.getValue(), setting);
    }
  }

  ConfigurationProblem.Place place() {
    return place;
  }

  /** Returns the place of a key's value, for a problem that is found later. */
  ConfigurationProblem.Place locate(String name) {
    return findSetting(name).map(SourceValue::locate).orElse(place);
  }

  String qualifyKey(String name) {
    return path.isEmpty() ? name : path + "." + name;
  }

  boolean has(String name) {
    return given.containsKey(name)
        || findSetting(name).isPresent()
        || findSection(name).isPresent();
  }

  <T> T readRequired(String name, SettingType<T> kind) {
    return findSetting(name)
        .map(setting -> read(setting, kind))
        .orElseGet(() -> reportMissing(name, kind.fix(), kind.placeholder()));
  }

  <T> T readOptional(String name, SettingType<T> kind, T otherwise) {
    return findSetting(name).map(setting -> read(setting, kind)).orElse(otherwise);
  }

  <T> Optional<T> readIfPresent(String name, SettingType<T> kind) {
    return has(name) ? Optional.of(readRequired(name, kind)) : Optional.empty();
  }

  boolean isList(String name) {
    return findSetting(name)
        .filter(value -> Yaml.parseStructure(value).node() instanceof SequenceNode)
        .isPresent();
  }

  <T> List<T> readList(String name, SettingType<T> kind) {
    return listItems(name).stream().map(setting -> read(setting, kind)).toList();
  }

  /** Returns the keys that are written in this section, for a section without fixed keys. */
  List<String> listKeys() {
    return List.copyOf(given.keySet());
  }

  /** Returns the subsection; empty if neither the file nor the environment sets any key of it. */
  Optional<Section> findSection(String name) {
    Optional<Section> written = findSetting(name).map(setting -> of(setting, reading));
    if (written.isPresent() || !reading.environment.hasOverridesFor(qualifyKey(name))) {
      return written;
    }
    return Optional.of(new Section(qualifyKey(name), place, reading));
  }

  /** Returns the subsection. If it is missing, each of its required keys is reported as missing. */
  Section requireSection(String name) {
    return findSection(name).orElseGet(() -> new Section(qualifyKey(name), place, reading));
  }

  List<Section> listSections(String name) {
    return listItems(name).stream().map(setting -> of(setting, reading)).toList();
  }

  /** Reports a problem of a key, at the place of its value. */
  void reportProblem(String name, String what, String fix) {
    reading.findings.add(locate(name), qualifyKey(name), what, fix);
  }

  /** Reports all keys that were not read. Call it after all keys of the section were read. */
  void reportUnknownKeys() {
    given.keySet().stream().filter(name -> !asked.contains(name)).forEach(this::reportUnknownKey);
  }

  private void reportUnknownKey(String name) {
    String fix =
        asked.contains(name + "_file")
            ? "a secret must be in a file of its own: write %s_file: /path/of/the/file"
                .formatted(name)
            : SpellingSuggestion.findClosest(name, asked)
                .map(close -> "did you mean " + close + "?")
                .orElse("valid keys here: " + String.join(", ", asked));
    reading.findings.add(places.getOrDefault(name, place), qualifyKey(name), "unknown key", fix);
  }

  private <T> T reportMissing(String name, String fix, T placeholder) {
    reading.findings.add(place, qualifyKey(name), "is missing", fix);
    return placeholder;
  }

  private Optional<SourceValue> findSetting(String name) {
    asked.add(name);
    return reading
        .environment
        .readValue(qualifyKey(name))
        .map(text -> Yaml.wrapVariable(qualifyKey(name), text))
        .or(() -> Optional.ofNullable(given.get(name)))
        .filter(setting -> !setting.isAbsent());
  }

  private <T> T read(SourceValue setting, SettingType<T> kind) {
    if (!(setting.node() instanceof ScalarNode scalar)) {
      reading.findings.add(setting, "is not a single value", kind.fix());
      return kind.placeholder();
    }
    Optional<T> value = kind.parser().apply(scalar.getValue());
    if (value.isEmpty()) {
      reading.findings.add(setting, "'%s' is not valid".formatted(scalar.getValue()), kind.fix());
    }
    return value.orElse(kind.placeholder());
  }

  private List<SourceValue> listItems(String name) {
    return findSetting(name).map(this::listItems).orElse(List.of());
  }

  private List<SourceValue> listItems(SourceValue written) {
    SourceValue setting = Yaml.parseStructure(written);
    if (!(setting.node() instanceof SequenceNode sequence)) {
      reading.findings.add(setting, "is not a list", "write [one, two] or lines that begin with -");
      return List.of();
    }
    List<SourceValue> items = new ArrayList<>();
    for (Node item : sequence.getValue()) {
      items.add(setting.createChild("%s[%d]".formatted(setting.key(), items.size()), item));
    }
    return Collections.unmodifiableList(items);
  }
}
