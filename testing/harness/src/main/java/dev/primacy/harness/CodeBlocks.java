package dev.primacy.harness;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;

/** Reads the examples of a Markdown file, so that a test or a benchmark runs what users copy. */
public class CodeBlocks {
  private final Path file;

  public CodeBlocks(Path file) {
    this.file = file;
  }

  public final List<String> readBlocks(String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(Files.readString(file))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /** Returns the first block of properties that has this key. */
  public final Properties readProperties(String key) throws IOException {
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
