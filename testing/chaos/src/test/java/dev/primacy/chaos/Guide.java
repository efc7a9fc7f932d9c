package dev.primacy.chaos;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

/** Reads the examples of a file in docs/guides, so that a test runs what users copy. */
record Guide(String name) {

  List<String> readBlocks(String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(Files.readString(Path.of("../../docs/guides", name + ".md")))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /** Returns the first block of properties that has this key. */
  Properties readProperties(String key) throws IOException {
    Properties settings = new Properties();
    settings.load(
        new StringReader(
            readBlocks("properties").stream()
                .filter(block -> block.contains(key + "="))
                .findFirst()
                .orElseThrow()));
    return settings;
  }
}
