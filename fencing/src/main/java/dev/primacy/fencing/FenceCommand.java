package dev.primacy.fencing;

import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.OperatorText;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A program that switches one host off, by the convention of ClusterLabs' fence agents: it reads
 * lines of {@code name=value}, and answers with its exit code.
 *
 * <p>A failure is returned in words that every reader of the status may see. The program's own
 * output goes only to the log.
 *
 * @param secretsFile more such lines, for passwords; read again for each run
 * @param timeout for all runs of one fence, or of one test
 */
public record FenceCommand(
    Path program, SortedMap<String, String> options, Optional<Path> secretsFile, Duration timeout) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  private static final Logger LOGGER = LoggerFactory.getLogger(FenceCommand.class);

  private static final int ATTEMPTS = 3;
  private static final Duration BACKOFF = Duration.ofSeconds(1);
  private static final int SUCCESS = 0;
  private static final int STATUS_OFF = 2;
  private static final Pattern OPTION = Pattern.compile("(?!(action|option)=)[a-z][\\w-]*=.*");

  public FenceCommand {
    options = Collections.unmodifiableSortedMap(new TreeMap<>(options));
  }

  /** Whether this is one line of {@code name=value} that does not choose the action. */
  public static boolean isOption(String line) {
    return OPTION.matcher(line).matches();
  }

  /**
   * Switches the host off. Returns the failure; empty only if the host is then confirmed to be off.
   *
   * <p>Neither answer is enough alone. A program may report success before the power is gone, and
   * many programs exit with 2 after a mistake in their arguments.
   */
  public Optional<String> switchOff(Deadline deadline) {
    Optional<String> failure = trySwitchOff(deadline);
    // A failed attempt is repeated, because a power switch may have no free session. If the primary
    // has a lease, a failure lets the failover go on.
    for (int attempt = 1; attempt < ATTEMPTS && failure.isPresent(); attempt++) {
      LockSupport.parkNanos(deadline.limitTo(BACKOFF).remaining().toNanos());
      if (!deadline.hasPassed()) {
        failure = trySwitchOff(deadline);
      }
    }
    return failure;
  }

  private Optional<String> trySwitchOff(Deadline deadline) {
    return runAndExpect("off", SUCCESS, deadline)
        .or(() -> runAndExpect("status", STATUS_OFF, deadline));
  }

  /** Returns why the command would not work, or says that the host is off. Changes nothing. */
  public Optional<String> test() {
    Deadline deadline = Deadline.after(timeout);
    return runAndExpect("monitor", SUCCESS, deadline)
        .or(() -> runAndExpect("status", SUCCESS, deadline))
        .or(() ->
            secretsFile
                .filter(FenceCommand::isReadableByOthers)
                .map(file -> "every user can read its passwords; chmod 0400 " + file));
  }

  private static boolean isReadableByOthers(Path file) {
    try {
      return Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException e) {
      // The next run of the command reports that the file cannot be read.
      return false;
    }
  }

  private Optional<String> runAndExpect(String action, int expected, Deadline deadline) {
    String run = "%s with action=%s".formatted(program.getFileName(), action);
    List<String> secrets;
    try {
      secrets = readSecrets();
    } catch (IOException e) {
      return Optional.of("its secrets_file is unusable: " + FailureText.describe(e));
    }
    if (deadline.hasPassed()) {
      return Optional.of(run + " was not started in time");
    }
    ProgramRunner.Ended ended =
        ProgramRunner.run(List.of(program.toString()), buildInput(secrets, action), deadline);
    if (ended.exitCode().isEmpty()) {
      return Optional.of("%s gave no answer (%s)".formatted(run, ended.output()));
    }
    int code = ended.exitCode().getAsInt();
    if (code == expected) {
      return Optional.empty();
    }
    if (action.equals("status") && (code == SUCCESS || code == STATUS_OFF)) {
      return Optional.of(
          "%s says that the host is %s".formatted(run, code == SUCCESS ? "still on" : "off"));
    }
    LOGGER.warn("{} exited with {}: {}", run, code, redact(secrets, ended.lastLine()));
    return Optional.of("%s exited with %d".formatted(run, code));
  }

  private List<String> readSecrets() throws IOException {
    if (secretsFile.isEmpty()) {
      return List.of();
    }
    List<String> lines =
        OperatorText.read(secretsFile.get())
            .lines()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .toList();
    if (!lines.stream().allMatch(FenceCommand::isOption)) {
      throw new IOException("write only lines such as password=SECRET into " + secretsFile.get());
    }
    return lines;
  }

  private String buildInput(List<String> secrets, String action) {
    StringBuilder lines = new StringBuilder();
    options.forEach((name, value) -> lines.append(name).append('=').append(value).append('\n'));
    secrets.forEach(line -> lines.append(line).append('\n'));
    return lines + "action=" + action + "\n";
  }

  private static String redact(List<String> secrets, String output) {
    return secrets.stream()
        .map(line -> line.substring(line.indexOf('=') + 1).strip())
        .filter(secret -> !secret.isEmpty())
        .reduce(output, (text, secret) -> text.replace(secret, "..."));
  }
}
