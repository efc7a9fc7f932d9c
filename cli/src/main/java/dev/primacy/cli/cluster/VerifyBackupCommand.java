package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_RUNNING;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_SUCCEEDED;

import dev.primacy.api.v1.CancelVerificationRequest;
import dev.primacy.api.v1.CancelVerificationResponse;
import dev.primacy.api.v1.GetVerificationRequest;
import dev.primacy.api.v1.GetVerificationResponse;
import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.VerifyBackupRequest;
import dev.primacy.api.v1.VerifyBackupResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.command.StepPrinter;
import dev.primacy.cli.output.Format;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.diagnostics.BackupDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code backup verify} command: lets an agent restore a backup, and shows its progress. */
@Command(
    name = "verify",
    description = {
      "Restores the newest backup into a scratch directory, and replays the archive up to a new commit.",
      "An agent does the work, and removes the copy. Ctrl-C cancels it. If one runs already, this command follows that one."
    })
final class VerifyBackupCommand extends FormattedCommand {

  private static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(2);

  @Mixin private final RemoteOptions.ClusterParameter target = new RemoteOptions.ClusterParameter();

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "The node whose host gets the copy. Default: a standby.")
  private String node = "";

  @Option(names = "--cancel", description = "Cancel the running verification, and remove its copy.")
  private boolean cancel;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      description =
          "How long to wait for the result. After that the exit code is 4, and the work continues. Default: until it ends.")
  private int wait = Integer.MAX_VALUE;

  private final StepPrinter steps;
  private String cluster = "";
  private Verification latest = Verification.getDefaultInstance();
  private Deadline silence = Deadline.after(SILENCE_TIMEOUT);

  VerifyBackupCommand(CommandContext context) {
    super(context);
    steps = new StepPrinter(context);
  }

  @Override
  public void checkArguments() {
    if (cancel && !node.isEmpty()) {
      throw new CommandFailure(
          Exit.USAGE, "--cancel ends the verification on any node; leave out --node");
    }
  }

  @Override
  public void run(ManagerClient managers) {
    cluster = target.resolveNameWithNodeHint(managers);
    if (cancel) {
      cancelRunning(managers);
      return;
    }
    VerifyBackupRequest request =
        VerifyBackupRequest.newBuilder().setCluster(cluster).setNode(node).build();
    VerifyBackupResponse begun = managers.sendChange(operator -> operator.verifyBackup(request));
    Thread onSignal = Thread.ofPlatform().unstarted(() -> cancelAtExit(begun.getId()));
    if (begun.getUnderWay()) {
      context.printMessage(
          begun.getNode()
              + " is verifying a backup already; following that run, which Ctrl-C does not stop");
    } else {
      Runtime.getRuntime().addShutdownHook(onSignal);
    }
    try {
      followProgress(managers, begun.getId(), begun.getNode());
    } finally {
      removeShutdownHook(onSignal);
    }
    if (latest.getPhase() != VERIFICATION_PHASE_SUCCEEDED) {
      throw buildFailure(
          Exit.FAILED,
          "the backup of %s was not verified on %s: %s%s"
              .formatted(
                  cluster,
                  latest.getNode(),
                  latest.getMessage(),
                  latest.getOutput().isEmpty() ? "" : "; its last output: " + latest.getOutput()));
    }
    print(latest, () -> describeSuccess(cluster, latest));
  }

  private static void removeShutdownHook(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // The hook is running.
    }
  }

  private void cancelRunning(ManagerClient managers) {
    CancelVerificationResponse answer = requestCancel(managers, 0);
    if (answer.getId() != 0) {
      followProgress(managers, answer.getId(), answer.getNode());
    }
    print(
        answer,
        () ->
            List.of(
                answer.getId() == 0
                    ? "no verification of %s is running".formatted(cluster)
                    : "the verification on %s has ended".formatted(answer.getNode())));
  }

  private void cancelAtExit(long id) {
    try (ManagerClient managers = remote.connect()) {
      CancelVerificationResponse answer = requestCancel(managers, id);
      if (answer.getId() != 0) {
        context.printMessage("cancelled; %s removes the copy".formatted(answer.getNode()));
      }
    } catch (CommandFailure e) {
      context.printMessage(
          "the verification may still run, and removes its copy at its end: " + e.getMessage());
    }
  }

  private CancelVerificationResponse requestCancel(ManagerClient managers, long id) {
    CancelVerificationRequest request =
        CancelVerificationRequest.newBuilder().setCluster(cluster).setId(id).build();
    return managers.sendChange(operator -> operator.cancelVerification(request));
  }

  private void followProgress(ManagerClient managers, long id, String worker) {
    latest =
        Verification.newBuilder()
            .setId(id)
            .setNode(worker)
            .setPhase(VERIFICATION_PHASE_RUNNING)
            .build();
    silence = Deadline.after(SILENCE_TIMEOUT);
    if (new Poller(
            managers.progress(),
            "the verification on " + worker,
            Duration.ofSeconds(wait),
            Duration.ofMillis(200))
        .pollUntil(() -> pollVerification(managers))
        .isEmpty()) {
      throw buildFailure(
          Exit.STILL_RUNNING,
          "the verification on %s continues; for its progress and result: primacy status %s"
              .formatted(worker, cluster));
    }
  }

  private Optional<Verification> pollVerification(ManagerClient managers) {
    GetVerificationRequest request =
        GetVerificationRequest.newBuilder().setCluster(cluster).setId(latest.getId()).build();
    String progress = "its agent does not report the verification";
    String step = progress;
    try {
      GetVerificationResponse answer =
          managers.queryLeader(operator -> operator.getVerification(request));
      if (answer.hasVerification()) {
        latest = answer.getVerification();
        progress = latest.getMessage();
        step = latest.getStep().isEmpty() ? progress : latest.getStep();
        silence = Deadline.after(SILENCE_TIMEOUT);
      }
    } catch (CommandFailure e) {
      step = "the progress is unknown";
      progress = step + ": " + e.getMessage();
    }
    if (latest.getPhase() != VERIFICATION_PHASE_RUNNING) {
      return Optional.of(latest);
    }
    steps.print(step, latest.getNode() + ": " + progress);
    if (silence.hasPassed()) {
      throw buildFailure(
          Exit.STILL_RUNNING,
          "nothing is heard of the verification on %s; its agent removes the copy at the end, or when it starts again; see: primacy status %s"
              .formatted(latest.getNode(), cluster));
    }
    return Optional.empty();
  }

  /**
   * Returns the failure. For scripts, it first prints the verification run, although the run has
   * not succeeded.
   */
  private CommandFailure buildFailure(Exit exit, String message) {
    if (format != Format.TABLE) {
      print(latest, List::of);
    }
    return new CommandFailure(exit, message);
  }

  private static List<String> describeSuccess(String cluster, Verification run) {
    return List.of(
        "%s: a restore works; the copy on %s replayed the archive up to a new commit (transaction %d, WAL file %s)"
            .formatted(cluster, run.getNode(), run.getTransaction(), run.getWalFile()),
        "%s, %s in all; the copy is removed"
            .formatted(
                BackupDiagnostics.describeTimes(run), Amounts.formatMillis(run.getTotalMillis())));
  }
}
