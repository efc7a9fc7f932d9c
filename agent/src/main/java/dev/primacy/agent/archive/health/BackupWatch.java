package dev.primacy.agent.archive.health;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_BACKUP_MISSING;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.WallClock;
import dev.primacy.postgres.Findings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Asks the operator's program on the primary's host when the newest backup ended, and whether one
 * is missing. Nothing is saved: the program reads the repository, which outlives every node.
 *
 * <p>No key names the program, because the playbook writes a host's file before it upgrades the
 * package, and an older version refuses a key that it does not know.
 */
public final class BackupWatch implements AgentFeature {

  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(10);
  private static final String PROBLEM_PREFIX = "problem: ";
  private static final String SUBJECT = "the backups";

  private final BackgroundTask task = BackgroundTask.create("backup-check");
  private final Findings findings = new Findings();
  private final Path program;
  private final ClusterId cluster;
  private final List<String> trustedOwners;
  private volatile Optional<Long> lastBackupMillis = Optional.empty();

  public BackupWatch(Path program, ClusterId cluster) {
    this(program, cluster, List.of("root", System.getProperty("user.name")));
  }

  BackupWatch(Path program, ClusterId cluster, List<String> trustedOwners) {
    this.trustedOwners = trustedOwners;
    this.program = program;
    this.cluster = cluster;
  }

  @Override
  public void onReport(AgentReport report) {
    boolean isDrill = report.memory().goal().hidesServer(report.memory().rebuilt());
    if (report.server() instanceof ObservedServer.Primary && !isDrill) {
      task.start(INTERVAL, this::check);
    } else if (!(report.server() instanceof ObservedServer.Unresponsive)) { // a stall ends no alert
      forget();
      task.postpone(Duration.ZERO);
    }
  }

  @Override
  public void reconfigure(AgentSettings changed) {
    task.postpone(Duration.ZERO);
  }

  @Override
  public void addDetails(AgentReport report, ServerDetails.Builder details) {
    // In this order, a new age never comes with the finding of the run before.
    lastBackupMillis.ifPresent(details::setLastBackupMillis);
    details.addAllFindings(findings.all());
  }

  private void forget() {
    lastBackupMillis = Optional.empty();
    findings.clear();
  }

  void check() {
    String owner;
    try {
      owner = Files.getOwner(program, LinkOption.NOFOLLOW_LINKS).getName();
    } catch (IOException _) {
      forget();
      return;
    }
    // The host's file may lie in a directory that others can write to.
    if (trustedOwners.contains(owner)) {
      runProgram();
    } else {
      lastBackupMillis = Optional.empty();
      findings.publish(
          SUBJECT,
          List.of(
              toProblem(
                  "backups may be missing, because %s belongs to %s and is not run"
                      .formatted(program, owner),
                  "if you trust it, type there: chown -h root " + program)));
    }
  }

  private void runProgram() {
    Answer answer = new Answer();
    Optional<String> failure =
        new ShellCommand("exec \"$@\"")
            .withArguments(List.of(program.toString(), cluster.name()))
            .onLine(answer::read)
            .awaitAllOutput()
            .run(Deadline.after(TIMEOUT))
            .failure();
    long latest = WallClock.millis() + MAX_CLOCK_SKEW.toMillis();
    if (answer.endedMillis.filter(ended -> ended > latest).isPresent()) {
      failure = Optional.of("names a backup that ends in the future");
    }
    findings.publish(SUBJECT, judge(answer, failure).stream().toList());
    lastBackupMillis = answer.endedMillis.filter(ended -> ended <= latest);
  }

  private Optional<ServerFinding> judge(Answer answer, Optional<String> failure) {
    if (answer.problem.isPresent()) {
      String[] parts = answer.problem.get().split("; ", 2);
      return Optional.of(toProblem(parts[0], parts.length > 1 ? parts[1] : "take a backup"));
    }
    if (failure.isPresent()) {
      return Optional.of(
          toProblem(
              "backups may be missing, because %s %s".formatted(program, failure.get()),
              "to see why, run there as the agent's user: %s %s".formatted(program, cluster)));
    }
    return answer.endedMillis.isPresent()
        ? Optional.empty()
        : Optional.of(
            Findings.warning(
                SERVER_FINDING_KIND_BACKUP_MISSING,
                "",
                "there is no backup yet, so the data could not be restored",
                "take a full backup, unless one is running"));
  }

  private static ServerFinding toProblem(String message, String remedy) {
    return Findings.problem(SERVER_FINDING_KIND_BACKUP_MISSING, "", message, remedy);
  }

  /** The lines that are meant for every reader of the status. Other output may hold secrets. */
  private static final class Answer {
    volatile Optional<Long> endedMillis = Optional.empty();
    volatile Optional<String> problem = Optional.empty();

    void read(String line) {
      if (line.matches("\\d{1,15}")) {
        endedMillis = Optional.of(Duration.ofSeconds(Long.parseLong(line)).toMillis());
      } else if (line.startsWith(PROBLEM_PREFIX)) {
        problem = Optional.of(line.substring(PROBLEM_PREFIX.length()));
      }
    }
  }

  @Override
  public void close() {
    task.cancel();
  }
}
