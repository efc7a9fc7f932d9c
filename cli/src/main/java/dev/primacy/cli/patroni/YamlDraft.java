package dev.primacy.cli.patroni;

import java.util.LinkedHashMap;
import java.util.Map;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.common.FlowStyle;

/** A YAML file that is put together from keys with dots. */
final class YamlDraft {

  private final Map<String, Object> values = new LinkedHashMap<>();

  void put(String key, Object value) {
    values.put(key, value);
  }

  String getText(String key) {
    return values.getOrDefault(key, "").toString();
  }

  /** Returns a copy with one more key. */
  YamlDraft with(String key, Object value) {
    YamlDraft copy = new YamlDraft();
    copy.values.putAll(values);
    copy.put(key, value);
    return copy;
  }

  String toYaml() {
    return new Dump(
            DumpSettings.builder()
                .setDefaultFlowStyle(FlowStyle.BLOCK)
                .setSplitLines(false)
                .build())
        .dumpToString(buildSection(""));
  }

  private Map<String, Object> buildSection(String prefix) {
    Map<String, Object> section = new LinkedHashMap<>();
    values.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        String[] path = key.substring(prefix.length()).split("\\.", 2);
        section.computeIfAbsent(
            path[0], name -> path.length == 1 ? value : buildSection(prefix + name + "."));
      }
    });
    return section;
  }
}
