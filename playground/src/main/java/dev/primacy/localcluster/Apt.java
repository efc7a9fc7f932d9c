package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Installs missing packages with apt-get, if the caller may do so. */
public final class Apt {

  private static final Duration TIMEOUT = Duration.ofHours(1);

  private Apt() {}

  public static boolean isUsable() {
    return OsUser.isRoot() && ProgramRunner.find("apt-get").isPresent();
  }

  /** Installs the first of these packages that the package sources have, if any. */
  public static void installFirstAvailable(List<String> names) {
    run(List.of("apt-get", "-qq", "update"));
    names.stream()
        .filter(Apt::isAvailable)
        .findFirst()
        .ifPresent(name ->
            run(List.of("apt-get", "-qq", "-y", "--no-install-recommends", "install", name)));
  }

  private static boolean isAvailable(String name) {
    List<String> command = List.of("apt-get", "-qq", "--simulate", "install", name);
    try {
      return new ProgramRunner(command).run(Deadline.after(TIMEOUT)).succeeded();
    } catch (IOException e) {
      throw buildFailure(command);
    }
  }

  private static void run(List<String> command) {
    // apt-get's output goes to standard error, because standard output is for results.
    ProgramRunner apt =
        new ProgramRunner(command)
            .withEnvironment(Map.of("DEBIAN_FRONTEND", "noninteractive"))
            .onLine(System.err::println);
    try {
      if (!apt.run(Deadline.after(TIMEOUT)).succeeded()) {
        throw buildFailure(command);
      }
    } catch (IOException e) {
      throw buildFailure(command);
    }
  }

  private static CommandFailure buildFailure(List<String> command) {
    return new CommandFailure(
        Exit.CONFIGURATION,
        "`%s` failed; run it by hand, then repeat this command"
            .formatted(String.join(" ", command)));
  }
}
