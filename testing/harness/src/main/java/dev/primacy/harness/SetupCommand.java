package dev.primacy.harness;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.time.Duration;
import java.util.List;

/** A command without which a benchmark or a test cannot go on. */
public final class SetupCommand {

  private static final Duration LIMIT = Duration.ofSeconds(10);

  private SetupCommand() {}

  public static void require(List<String> command, String input) {
    require(command, input, LIMIT);
  }

  public static void require(List<String> command, String input, Duration limit) {
    ProgramRunner.Ended ended = ProgramRunner.run(command, input, limit);
    if (!ended.succeeded()) {
      throw new CommandFailure(
          Exit.FAILED, "'%s' failed: %s".formatted(String.join(" ", command), ended.lastLine()));
    }
  }
}
