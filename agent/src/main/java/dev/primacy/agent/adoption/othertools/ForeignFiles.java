package dev.primacy.agent.adoption.othertools;

import dev.primacy.os.OperatorText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads files of other programs, which may vanish at any time or be closed to the agent. */
final class ForeignFiles {

  private static final int MAX_FILE_BYTES = 4 << 20;

  private ForeignFiles() {}

  /** Returns an empty text if the file cannot be read. */
  static String readText(Path file) {
    if (!Files.isRegularFile(file)) {
      return ""; // a pipe would block
    }
    try (InputStream in = Files.newInputStream(file)) {
      return OperatorText.decode(in.readNBytes(MAX_FILE_BYTES));
    } catch (IOException e) {
      return "";
    }
  }

  /** Returns the entries of a directory whose names match a regular expression, in order. */
  static List<Path> list(Path directory, String names) {
    return Stream.ofNullable(directory.toFile().list())
        .flatMap(Stream::of)
        .filter(Pattern.compile(names).asMatchPredicate())
        .sorted()
        .map(directory::resolve)
        .toList();
  }

  /** Returns the first group of the last match, outside of comment lines. */
  static Optional<String> findLastMatch(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text.replaceAll("(?m)^[ \\t]*#.*", ""))
        .results()
        .map(found -> found.group(1).strip())
        .reduce((_, later) -> later);
  }

  static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException e) {
      return false;
    }
  }
}
