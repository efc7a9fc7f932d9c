package dev.primacy.cli.inspect;

import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGER_UNREACHABLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_MISSING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_NODE_UNREACHABLE;

import dev.primacy.api.v1.CheckResult;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.Severity;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.DiagnosticText;
import dev.primacy.cli.output.Format;
import dev.primacy.cli.output.Runbooks;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.RootCause;
import dev.primacy.manager.diagnostics.RootCauses;
import dev.primacy.manager.diagnostics.ServerDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code check} command: tells whether commits work now and whether a failover would, for
 * people and for cron. It fails if there is a problem.
 */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    description = {
      "Checks whether commits work now, and whether a failover would. Exit code 1 means that there"
          + " is a problem. Exit code 4 means that each problem is expected: routine work"
          + " makes progress, so wait.",
      "For cron: primacy check --quiet"
    })
public final class CheckCommand implements Callable<Integer> {

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration STALL_GRACE_PERIOD = Duration.ofSeconds(5);
  private static final Duration FIGURES_INTERVAL = Duration.ofSeconds(10);
  // A number with its unit, but not the digit in a name such as n2.
  private static final Pattern FIGURE = Pattern.compile(" ?\\b\\d[\\d.]*( \\w{1,3}\\b)?");

  @Mixin private RemoteOptions remote;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters.")
  private @Nullable String cluster;

  @Option(names = "--quiet", description = "Print only problems.")
  private boolean quiet;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      defaultValue = "table",
      description =
          "table for people; json or yaml for scripts, with the code of each line. Default: ${DEFAULT-VALUE}.")
  private Format format = Format.TABLE;

  @Option(
      names = "--poolers",
      paramLabel = "N",
      description =
          "Report a problem if fewer pooler adapters (`primacy pooler`, for PgBouncer or HAProxy) are connected.")
  private int poolers;

  @Option(
      names = "--allow-pending-restart",
      description = "A setting that waits for a restart of PostgreSQL is no problem.")
  private boolean allowsPendingRestart;

  @Option(
      names = "--allow",
      paramLabel = "CODE",
      split = ",",
      description = "Leave out the problems with this code. `--output json` shows the codes.")
  private List<String> allowedCodes = List.of();

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      description =
          "Check again each second until there is no problem, for at most so long. Print only the last result.")
  private @Nullable Integer waitSeconds;

  @Option(
      names = "--while-advancing",
      description =
          "Count --wait from the last progress of a node, such as that of a replay or a clone.")
  private boolean waitsWhileAdvancing;

  private final CommandContext context;
  // The clusters that the last check saw.
  private List<ClusterStatus> clusters = List.of();
  // The root causes that the last check found, for the table.
  private List<RootCause> causes = List.of();
  private String lastReason = "";
  private Deadline nextFigures = Deadline.after(Duration.ZERO);
  // Whether the last check found a problem that may end by itself soon. The lines of its result may
  // not show that problem's code.
  private boolean mayPassSoon;

  CheckCommand(CommandContext context) {
    this.context = context;
    this.remote = new RemoteOptions(context);
  }

  @Override
  public Integer call() {
    if (waitsWhileAdvancing && waitSeconds == null) {
      throw new CommandFailure(Exit.USAGE, "--while-advancing needs --wait");
    }
    for (String code : allowedCodes) {
      if (Runbooks.findSection(code).isEmpty()) {
        throw new CommandFailure(
            Exit.USAGE,
            "--allow: no problem has the code '%s'; see /usr/share/primacy/docs/reference/diagnostics.md"
                .formatted(code));
      }
    }
    if (quiet) {
      context.progress().hideWaits(); // cron mails any output
    }

    CheckResult result =
        waitSeconds == null ? checkBeyondStall() : checkFor(Duration.ofSeconds(waitSeconds));
    String text = format.render(result, this::formatTable);
    if (!text.isEmpty()) {
      context.out().println(format == Format.TABLE ? context.wrap(text) : text);
    }
    boolean needsOperator =
        result.getDiagnosticsList().stream().anyMatch(Diagnostics::needsOperator);
    if (!result.getPassed() && !quiet) {
      context.printMessage(
          needsOperator
              ? "problems were found; for the state of each node: primacy status"
              : "nothing needs to be done; to wait for the end: primacy check --wait 2min --while-advancing");
    }
    if (format == Format.TABLE && !quiet && !context.isTerminal()) {
      DiagnosticText.formatRunbooks(
              causes.stream().flatMap(root -> root.listEffectFirst().stream()).toList())
          .ifPresent(context::printMessage);
    }
    if (result.getPassed()) {
      return Exit.DONE.code();
    }
    return needsOperator ? Exit.FAILED.code() : Exit.STILL_RUNNING.code();
  }

  /** Pipes get whole lines, for grep and for cron. */
  private List<String> formatTable() {
    TerminalCapabilities style = remote.terminalCapabilities();
    return causes.stream()
        .flatMap(root ->
            context.isTerminal()
                ? DiagnosticText.formatForCheckOnTerminal(root, style).stream()
                : Stream.of(DiagnosticText.formatForCheck(root.toOneLine(), style)))
        .toList();
  }

  private CheckResult checkFor(Duration time) {
    return new Poller(context.progress(), "the check to pass", time, INTERVAL)
        .pollWhileAdvancing(this::tryCheck)
        .orElseGet(this::check);
  }

  /**
   * Runs the check, and repeats it for a grace period if the problem may end by itself. Neither one
   * late answer of a manager nor an election must page anybody.
   */
  private CheckResult checkBeyondStall() {
    CheckResult first = check();
    if (!mayPassSoon) {
      return first;
    }
    return new Poller(context.progress(), "the managers", STALL_GRACE_PERIOD, INTERVAL)
        .pollUntil(() -> Optional.of(check()).filter(CheckResult::getPassed))
        .orElseGet(this::check);
  }

  /** Returns nothing while there is a problem, or while no manager answers, until the wait ends. */
  private Optional<CheckResult> tryCheck(ProgressTimeout end) {
    try {
      CheckResult result = check();
      if (result.getPassed()) {
        return Optional.of(result);
      }
      if (waitsWhileAdvancing) {
        clusters.forEach(end::observe);
      }
      Diagnostic first = result.getDiagnostics(0);
      printReason(DiagnosticText.formatCluster(first) + Diagnostics.describe(first));
      return end.hasPassed() ? Optional.of(result) : Optional.empty();
    } catch (CommandFailure e) {
      if (e.exit() == Exit.USAGE || e.exit() == Exit.CONFIGURATION || end.hasPassed()) {
        throw e; // waiting does not fix it
      }
      printReason(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  /**
   * Prints a new reason at once. If only the figures in the reason have changed, as they do with
   * each check, it prints the reason only at intervals.
   */
  private void printReason(String reason) {
    boolean isNew = !stripFigures(reason).equals(stripFigures(lastReason));
    if (quiet
        || Objects.equals(waitSeconds, 0)
        || reason.equals(lastReason)
        || !(isNew || nextFigures.hasPassed())) {
      return;
    }
    context.printMessage(
        lastReason.isEmpty()
            ? "waiting up to %d s%s: %s"
                .formatted(waitSeconds, waitsWhileAdvancing ? " without progress" : "", reason)
            : "still waiting: " + reason);
    lastReason = reason;
    nextFigures = Deadline.after(FIGURES_INTERVAL);
  }

  private static String stripFigures(String reason) {
    return FIGURE.matcher(reason).replaceAll("");
  }

  private CheckResult check() {
    var request = StatusRequest.newBuilder().setCluster(cluster == null ? "" : cluster);
    // A new client each time, because gRPC waits ever longer before it connects again.
    try (ManagerClient managers = remote.connect()) {
      StatusResponse status = managers.inspect(request);
      clusters = status.getClustersList();
      return applyOptions(status);
    }
  }

  private CheckResult applyOptions(StatusResponse status) {
    List<Diagnostic> found = new ArrayList<>(Diagnostics.listAll(status));
    found.removeIf(each -> allowedCodes.contains(each.getCode()));
    for (ClusterStatus each : status.getClustersList()) {
      long connected = each.getPoolersList().stream().filter(pooler -> !pooler.getGone()).count();
      if (connected < poolers) {
        Diagnostic missing =
            POOLER_MISSING.create(
                "only %d of %d pooler adapters are connected, so PgBouncer or HAProxy may not follow the primary"
                    .formatted(connected, poolers),
                "on the pooler's host, see: journalctl -u 'primacy-pooler@*'");
        found.add(missing.toBuilder().setCluster(each.getName()).build());
      }
    }
    // A pending client probe fails this command, because what is not checked yet must not pass. For
    // an alert, that moment after a promotion is not a problem.
    found.replaceAll(each ->
        DiagnosticCode.CLIENT_PROBE_PENDING.matches(each)
            ? each.toBuilder().setSeverity(Severity.SEVERITY_PROBLEM).build()
            : each);
    found.sort(Diagnostics.PROBLEMS_FIRST);
    found.removeIf(each ->
        allowsPendingRestart
            && ServerDiagnostics.hasKind(
                each, Set.of(ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING)));
    // A node that a pooler cannot reach counts too: the pooler's next health check may find an
    // agent that has just started.
    mayPassSoon =
        MANAGER_UNREACHABLE.isIn(found)
            || POOLER_NODE_UNREACHABLE.isIn(found)
            || NO_LEADER.isIn(found)
            || DiagnosticCode.PRIMARY_IN_DOUBT.isIn(found)
            || DiagnosticCode.CLIENT_PROBE_PENDING.isIn(found);
    if (format == Format.TABLE) {
      causes =
          RootCauses.summarize(found, status).stream()
              .filter(root -> !quiet || Diagnostics.isProblem(root.cause()))
              .toList();
      found = new ArrayList<>(causes.stream().map(RootCause::toOneLine).toList());
    }
    found.removeIf(each -> quiet && !Diagnostics.isProblem(each));
    return CheckResult.newBuilder()
        .setPassed(found.stream().noneMatch(Diagnostics::isProblem))
        .addAllDiagnostics(found)
        .build();
  }
}
