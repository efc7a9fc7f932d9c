package dev.primacy.agent.rebuild;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of {@code clone.command}. It may take a day, but is ended if it hangs or fills the disk.
 */
final class CloneCommand {

  private static final Logger LOGGER = LoggerFactory.getLogger(CloneCommand.class);
  private static final String SHELL = "primacy-shell ";

  private final Path target;
  private final Duration stall;
  private final Consumer<Copying> progress;
  private final Deadline deadline;

  /** A restore that compares files writes nothing for hours, but uses the processor. */
  private record Work(long bytes, long cpuSeconds) {}

  private volatile Optional<ProcessHandle> shell = Optional.empty();
  private Work work = new Work(0, 0);
  private Deadline stalled;
  private Deadline nextLook = Deadline.after(Duration.ZERO);
  private Optional<String> whyEnded = Optional.empty();

  CloneCommand(Path target, Duration stall, Consumer<Copying> progress, Deadline deadline) {
    this.target = target;
    this.stall = stall;
    this.progress = progress;
    this.deadline = deadline;
    this.stalled = Deadline.after(stall);
  }

  EffectOutcome run(String command) {
    ShellCommand.Ended ended =
        new ShellCommand(
                "echo "
                    + SHELL
                    + "$$\n"
                    + ShellCommand.fillPlaceholders(command, Map.of('d', target.toString())))
            .withData(target)
            // With link-all in its configuration file, pgBackRest would empty the directory that
            // the old data link to, which holds their WAL.
            .withEnvironment(Map.of("PGBACKREST_LINK_ALL", "n"))
            .onLine(this::onOutputLine)
            .run(Deadline.after(deadline.remaining(), this::shouldAbort));
    return ended
        .failure()
        .map(failure ->
            EffectOutcome.failed(
                "it " + whyEnded.orElse(failure) + " (the agent's log has its output)"))
        .orElse(EffectOutcome.DONE);
  }

  private void onOutputLine(String line) {
    if (line.matches(SHELL + "\\d{1,9}")) {
      shell = ProcessHandle.of(Long.parseLong(line.substring(SHELL.length())));
    } else {
      LOGGER.info("clone.command says: {}", line);
    }
  }

  private boolean shouldAbort() {
    if (nextLook.hasPassed() && whyEnded.isEmpty()) {
      long begun = System.nanoTime();
      whyEnded = checkProgress();
      // There may be a million files to count.
      nextLook =
          Deadline.after(
              Duration.ofNanos(System.nanoTime() - begun).multipliedBy(10).plusMillis(500));
    }
    return whyEnded.isPresent() || deadline.hasPassed();
  }

  private Optional<String> checkProgress() {
    Work now =
        new Work(
            CopySpace.measureSize(target, deadline),
            shell.stream()
                .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .reduce(Duration.ZERO, Duration::plus)
                .toSeconds());
    progress.accept(
        Copying.newBuilder()
            .setMethod("restoring a backup with clone.command")
            .setDoneBytes(now.bytes())
            .build());
    if (!now.equals(work)) {
      work = now;
      stalled = Deadline.after(stall);
    }
    if (stalled.hasPassed()) {
      return Optional.of(
          "did nothing for %s, and was killed".formatted(Amounts.formatMillis(stall.toMillis())));
    }
    try {
      return CopySpace.lacksSpace(DurableFiles.parentOf(target), 0)
          ? Optional.of("nearly filled the disk, and was killed")
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // then the command will fail with a better reason
    }
  }
}
