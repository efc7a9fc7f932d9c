package dev.primacy.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.operatorclient.Progress;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** A command that waits says so, apart from its results. */
final class ProgressTest {

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final Progress progress = new Progress(lines::add, Duration.ofMillis(10));

  @Test
  void aWaitRepeatsItsOwnReasonUntilItEnds() {
    for (String goal : List.of("n1", "n2")) {
      lines.clear();

      var _ =
          new Poller(progress, goal, Duration.ofSeconds(20))
              .pollUntil(() ->
                  progress.await(
                      "a request", () -> Optional.of(lines.size()).filter(count -> count > 2)));

      assertThat(lines)
          .hasSizeGreaterThan(2)
          .allMatch(line -> line.matches("waiting for " + goal + " \\(\\d+ s so far\\)"));
    }
  }

  @Test
  void aBlockedRequestShowsProgressAndLeavesTheJsonClean() throws IOException {
    String json = runSlowly("history", "orders", "--output", "json");

    assertThat(lines).anyMatch(line -> line.startsWith("waiting for the managers"));
    assertThat(JsonParser.parseString(json).isJsonObject()).isTrue();
  }

  @Test
  void aQuietCheckShowsNone() throws IOException {
    var _ = runSlowly("check", "--quiet", "--wait", "1s");

    assertThat(lines).noneMatch(line -> line.contains("so far"));
  }

  private String runSlowly(String... arguments) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (FakeOperators manager = FakeOperators.start()) {
      manager.answerAfterMillis(500);
      var variables = Map.of("PRIMACY_MANAGERS", manager.address(), "PRIMACY_CLIENT_FILE", "none");
      var out = new PrintStream(bytes, true, UTF_8);
      var _ =
          Main.run(
              arguments,
              new CommandContext(out, System.err, variables, false, false, false, progress));
    }
    return bytes.toString(UTF_8);
  }
}
