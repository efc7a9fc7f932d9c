package dev.primacy.cli.daemon;

import dev.primacy.agent.archive.verify.PointInTimeCopy;
import dev.primacy.agent.archive.verify.VerificationFailure;
import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.server.settings.ReceivedConfiguration;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Interruptions;
import dev.primacy.cli.command.StepPrinter;
import dev.primacy.cli.command.TypedTime;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.core.units.Amounts;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DirectoryLock;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.WallClock;
import dev.primacy.os.linux.EffectiveUser;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code backup restore-copy} command: runs a server with earlier data on this host. */
@Command(
    name = "restore-copy",
    mixinStandardHelpOptions = true,
    description = {
      "Restores a copy of the cluster to a point in time, and prints how to connect to it. The cluster runs on.",
      "Run it as postgres on a node's host, best on a standby's. Ctrl-C cancels it, and removes the copy.",
      "The copy does not archive, subscribe or run jobs. It stays in agent.scratch_dir until you remove it."
    })
public final class RestoreCopyCommand implements Runnable {

  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd ")
          .append(DateTimeFormatter.ISO_LOCAL_TIME)
          .appendPattern(" xxx")
          .toFormatter(Locale.ROOT);

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "Needed only if this host has nodes of several clusters.")
  private String cluster = "";

  @Option(
      names = "--time",
      paramLabel = "WHEN",
      description =
          "The copy gets all commits up to this time, such as '2027-01-31 14:05:30 +01:00', '14:05', 'yesterday 23:50 UTC' or '20 minutes ago'. Default zone: this host's.")
  private String time = "";

  @Option(
      names = "--skip-archive-check",
      description =
          "Do not wait until the archive has a new commit. Use it while the cluster or its archiver is down.")
  private boolean skipsArchiveCheck;

  @Option(names = "--remove", description = "Stop this host's copy, and delete it.")
  private boolean removes;

  @Mixin private final ConfigOption config = new ConfigOption();

  private final CommandContext context;
  private volatile boolean isCancelled;

  RestoreCopyCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    if (time.isEmpty() != removes) {
      throw new CommandFailure(
          Exit.USAGE, "give either --time, such as --time '20 minutes ago', or --remove");
    }
    Optional<ZonedDateTime> target = removes ? Optional.empty() : Optional.of(parseTime());
    if (Files.notExists(config.file())) {
      throw new CommandFailure(
          Exit.USAGE,
          config.file()
              + " does not exist; run this command as postgres on a node's host, best on a standby's");
    }
    AgentSettings node = config.readNode(cluster, "after restore-copy", context);
    if (EffectiveUser.isRoot() || !Files.isWritable(node.postgres().stateDir())) {
      throw new CommandFailure(
          Exit.USAGE,
          "run this command as the agent's user, on a host whose agent has run: sudo -u postgres primacy backup restore-copy ...");
    }
    Interruptions.outliveTerminal(context);
    try {
      DirectoryLock lock = acquireLock(node);
      try {
        if (target.isPresent()) {
          restore(node, target.get());
        } else {
          remove(PointInTimeCopy.of(node, node.postgres()));
        }
      } finally {
        lock.release();
      }
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED, FailureText.describe(e) + "; the cluster's data are unchanged");
    }
  }

  private static DirectoryLock acquireLock(AgentSettings node) throws IOException {
    return DirectoryLock.tryAcquire(AgentFile.RESTORE_COPY_LOCK.pathIn(node.postgres().stateDir()))
        .orElseThrow(() ->
            new CommandFailure(
                Exit.FAILED,
                "another restore-copy is still at work on this node, so nothing was changed; repeat this command later, or cancel the other one with kill -INT; to find it: pgrep -af restore-copy"));
  }

  private ZonedDateTime parseTime() {
    ZonedDateTime now = WallClock.now().atZone(ZoneId.systemDefault());
    ZonedDateTime target = TypedTime.parse(time, now);
    if (target.isAfter(now)) {
      throw new CommandFailure(
          Exit.USAGE,
          "%s is in the future, since it is now %s; add the zone or the day that you mean, as in 'yesterday 23:50 UTC'"
              .formatted(describe(target), TIME.format(now.withNano(0))));
    }
    return target;
  }

  private void restore(AgentSettings node, ZonedDateTime target) throws IOException {
    PointInTimeCopy copy =
        PointInTimeCopy.of(node, ReceivedConfiguration.addSaved(node.postgres()));
    Path summary = copy.directory().resolve("README");
    if (copy.exists()) {
      if (copy.acceptsSessions()) {
        DurableFiles.read(summary).ifPresent(context.out()::print);
      }
      throw new CommandFailure(
          Exit.FAILED,
          "%s has a copy already, %s; to make another one, first run: %s"
              .formatted(
                  copy.directory(),
                  copy.acceptsSessions()
                      ? "which you reach with: " + buildPsqlCommand(node, copy)
                      : "which is unfinished or stopped",
                  buildRemoveCommand(node)));
    }
    context.printMessage(
        "restoring a copy of %s as of %s, which is %s ago"
            .formatted(
                node.cluster(),
                describe(target),
                Amounts.formatMillis(
                    Duration.between(target.toInstant(), WallClock.now()).toMillis())));
    Optional<Instant> lastCommit = create(copy, target.toInstant());
    String text =
        "The copy of %s as of %s is running.%n%sConnect: %s%nRemove:  %s%n"
            .formatted(
                node.cluster(),
                describe(target),
                lastCommit
                    .map(last ->
                        "Its last commit is of %s.%n"
                            .formatted(TIME.format(last.atZone(target.getZone()))))
                    .orElse(""),
                buildPsqlCommand(node, copy),
                buildRemoveCommand(node));
    context.out().print(text);
    DurableFiles.write(summary, text); // the terminal may be gone
  }

  private Optional<Instant> create(PointInTimeCopy copy, Instant target) throws IOException {
    StepPrinter steps = new StepPrinter(context);
    String why;
    try (Interruptions _ = Interruptions.redirect(context, () -> isCancelled = true)) {
      return copy.create(
          target,
          !skipsArchiveCheck,
          () -> isCancelled,
          (step, figures) -> steps.print(step, figures.isEmpty() ? step : step + ": " + figures));
    } catch (VerificationFailure e) {
      why = e.getMessage() + (e.output().isEmpty() ? "" : "; its last output: " + e.output());
    } catch (IOException | UncheckedIOException e) {
      why = FailureText.describe(e);
    }
    context.printMessage(
        "no copy was made, and the cluster's data are unchanged: "
            + (isCancelled ? "it was cancelled" : why));
    copy.remove();
    throw new CommandFailure(Exit.FAILED, "");
  }

  private void remove(PointInTimeCopy copy) throws IOException {
    boolean existed = copy.exists();
    copy.remove();
    context.out().println(copy.directory() + (existed ? " is removed" : " does not exist"));
  }

  private static String describe(ZonedDateTime time) {
    return TIME.format(time)
        + (time.getZone() instanceof ZoneOffset ? "" : " (" + time.getZone() + ")");
  }

  private static String buildPsqlCommand(AgentSettings node, PointInTimeCopy copy) {
    return "psql -h %s -p %d -U %s -d %s"
        .formatted(
            quote(copy.directory().toString()),
            PointInTimeCopy.PORT,
            quote(node.postgres().admin().user()),
            quote(node.postgres().admin().database()));
  }

  private String buildRemoveCommand(AgentSettings node) {
    Path file = config.file().toAbsolutePath();
    return "primacy backup restore-copy %s --remove%s"
        .formatted(
            node.cluster(),
            file.equals(HostConfiguration.DEFAULT_FILE) ? "" : " -c " + quote(file.toString()));
  }

  private static String quote(String word) {
    return word.matches("[\\w./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
