package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.primacy.cli.command.CommandContext;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The person on call copies commands from the runbooks, so these must exist as written. */
final class RunbookCommandsTest {
  private static final Pattern COMMAND = Pattern.compile("(?m)(?:^ *|`)primacy ([^`#\n]+)");

  @Test
  void everyCommandLineParses() throws IOException {
    Set<String> lines = new TreeSet<>();
    try (DirectoryStream<Path> pages = Files.newDirectoryStream(Path.of("../docs/runbooks"))) {
      for (Path page : pages) {
        COMMAND.matcher(Files.readString(page)).results().forEach(line -> lines.add(line.group(1)));
      }
    }
    CommandLine primacy =
        Main.buildCommandLine(CommandContext.of(System.out, System.err, Map.of(), false));
    assertThat(lines)
        .isNotEmpty()
        .allSatisfy(line ->
            assertThatCode(() -> primacy.parseArgs(line.split(" +"))).doesNotThrowAnyException());
  }
}
