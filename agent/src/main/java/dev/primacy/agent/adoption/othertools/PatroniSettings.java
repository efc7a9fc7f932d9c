package dev.primacy.agent.adoption.othertools;

import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds single values in the configuration of a Patroni. Unusual YAML gives no value. */
final class PatroniSettings {

  private PatroniSettings() {}

  /** Returns the file or directory that the arguments name, unless a variable stands for it. */
  static Optional<Path> findConfigFile(Invocation patroni) {
    return patroni.words().stream()
        .skip(1)
        .findFirst()
        .filter(word -> !word.contains("$"))
        .map(patroni::resolvePath);
  }

  static Optional<String> readValue(Invocation patroni, String section, String key) {
    String text =
        findConfigFile(patroni)
            .map(PatroniSettings::readText)
            .or(() -> patroni.findEnvironmentVariable("PATRONI_CONFIGURATION"))
            .orElse("");
    return Stream.of(text.split("(?m)^(?=\\w)"))
        .filter(part -> part.startsWith(section + ":"))
        .flatMap(part ->
            ForeignFiles.findLastMatch("[\\s{,]" + key + ":\\s+[\"']?([^\"'#,}\\n]+)", part)
                .stream())
        .reduce((_, later) -> later)
        .filter(value -> !value.matches("[*&|>]([^:].*)?"));
  }

  private static String readText(Path file) {
    return Stream.concat(Stream.of(file), ForeignFiles.list(file, ".*\\.ya?ml").stream())
        .map(ForeignFiles::readText)
        .collect(Collectors.joining("\n"));
  }
}
