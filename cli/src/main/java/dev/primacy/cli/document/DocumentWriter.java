package dev.primacy.cli.document;

import com.google.gson.GsonBuilder;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.core.config.ConfigurationKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Writes a configuration so that {@link DocumentReader} reads the same one. */
final class DocumentWriter {

  private static final Pattern WHOLE_NUMBER = Pattern.compile("0|-?[1-9][0-9]{0,17}");
  private static final Pattern PLAIN =
      Pattern.compile("[A-Za-z/]([\\w ./,=+-]*[\\w/])?|[0-9]+[A-Za-z]{1,3}|0\\.[0-9]*[1-9]");
  // Other programs that read YAML, such as Ansible, would not take these as texts.
  private static final Pattern SPECIAL = Pattern.compile("(?i)on|off|yes|no|y|n|null");

  private DocumentWriter() {}

  static String formatYaml(GetConfigurationResponse configuration) {
    StringBuilder text = new StringBuilder();
    buildTree(configuration)
        .forEach((key, value) -> {
          text.append(key).append(':');
          switch (value) {
            case Map<?, ?> section ->
                section.forEach((name, item) ->
                    text.append("\n  ").append(name).append(": ").append(formatScalar(item)));
            case List<?> lines ->
                lines.forEach(line -> text.append("\n  - ").append(formatScalar(line)));
            default -> text.append(' ').append(formatScalar(value));
          }
          text.append('\n');
        });
    return text.toString();
  }

  static String formatJson(GetConfigurationResponse configuration) {
    return new GsonBuilder()
            .setPrettyPrinting()
            .disableHtmlEscaping()
            .create()
            .toJson(buildTree(configuration))
        + "\n";
  }

  private static Map<String, Object> buildTree(GetConfigurationResponse configuration) {
    Map<String, Object> tree = new LinkedHashMap<>();
    Map<String, Map<String, Object>> sections = new TreeMap<>();
    tree.put("version", configuration.getVersion());
    for (ConfigurationSetting setting : configuration.getSettingsList()) {
      String[] path = setting.getKey().split("\\.", 2);
      if (ConfigurationKeys.hasLines(setting.getKey())) {
        // An empty section shows the reader where parameters belong.
        tree.putIfAbsent("parameters", Map.of());
        tree.put(setting.getKey(), List.copyOf(setting.getValuesList()));
      } else if (path.length == 1) {
        tree.put(setting.getKey(), parseScalar(setting.getValues(0)));
      } else {
        Map<String, Object> section = sections.computeIfAbsent(path[0], _ -> new LinkedHashMap<>());
        section.put(path[1], parseScalar(setting.getValues(0)));
        tree.put(path[0], section);
      }
    }
    return tree;
  }

  private static Object parseScalar(String text) {
    if (WHOLE_NUMBER.matcher(text).matches()) {
      return Long.valueOf(text);
    }
    return text.equals("true") || text.equals("false") ? Boolean.valueOf(text) : text;
  }

  private static String formatScalar(Object value) {
    return value instanceof String text
            && (!PLAIN.matcher(text).matches() || SPECIAL.matcher(text).matches())
        ? "'" + text.replace("'", "''") + "'"
        : value.toString();
  }
}
