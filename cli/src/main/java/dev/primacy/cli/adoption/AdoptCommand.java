package dev.primacy.cli.adoption;

import dev.primacy.api.v1.AdoptRequest;
import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.AdoptionOutcome;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.Format;
import dev.primacy.cli.output.HistoryText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.WallClock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code adopt} command: shows the plan, requests the adoption, and follows it. */
@Command(
    name = "adopt",
    description = {
      "Takes over the running servers of an observed cluster, without a restart.",
      "With any obstacle, nothing is changed. You can interrupt the command and repeat it."
    })
public final class AdoptCommand extends FormattedCommand {

  // The agents examine their servers for the answer.
  private static final int PLAN_TIMEOUT_SECONDS = 20;
  private static final int AGENT_START_TIMEOUT_SECONDS = 30;

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--dry-run",
      description = "Only show the changes and obstacles. With an obstacle, the exit code is 1.")
  private boolean dryRun;

  @Option(
      names = "--discard",
      paramLabel = "NODE",
      split = ",",
      description = "Delete the data of these nodes, and clone the primary instead.")
  private List<String> discard = new ArrayList<>();

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "120s",
      description =
          "How long to wait for the agents. One that does not answer is asked again for up to 30s."
              + " Default: ${DEFAULT-VALUE}.")
  private int wait;

  AdoptCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    AdoptRequest request =
        AdoptRequest.newBuilder()
            .setCluster(cluster.resolveName(managers))
            .addAllDiscard(discard)
            .setRequestedBy(System.getProperty("user.name", "unknown"))
            .build();
    AdoptResponse answer = awaitPlan(managers, request);
    if (!dryRun && answer.getOutcome() == AdoptionOutcome.ADOPTION_OUTCOME_POSSIBLE) {
      confirm(answer);
      AdoptRequest confirmed = request.toBuilder().setPrimary(answer.getPrimary()).build();
      answer = managers.sendChange(o -> o.adopt(confirmed));
    }
    if (!dryRun && answer.getOutcome() == AdoptionOutcome.ADOPTION_OUTCOME_UNDER_WAY) {
      awaitAdoption(managers, answer);
    } else {
      printAnswer(answer);
    }
  }

  private static AdoptResponse fetchPlan(ManagerClient managers, AdoptRequest request) {
    return managers.query(o ->
        o.withDeadlineAfter(PLAN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .adopt(request.toBuilder().setDryRun(true).build()));
  }

  /**
   * Returns the plan, but first waits briefly for agents that have not answered. After an
   * installation, a restore or an upgrade, the agents have only just been started.
   */
  private AdoptResponse awaitPlan(ManagerClient managers, AdoptRequest request) {
    AdoptResponse first = fetchPlan(managers, request);
    if (first.getSilentNodesCount() == 0) {
      return first;
    }

    int seconds = Math.min(wait, AGENT_START_TIMEOUT_SECONDS);
    context.printMessage(
        "waiting for up to %d s: no answer yet from %s"
            .formatted(seconds, String.join(", ", first.getSilentNodesList())));
    AtomicReference<AdoptResponse> last = new AtomicReference<>(first);
    return new Poller(managers.progress(), "all agents to answer", Duration.ofSeconds(seconds))
        .pollUntil(() -> {
          last.set(fetchPlan(managers, request));
          return Optional.of(last.get()).filter(plan -> plan.getSilentNodesCount() == 0);
        })
        .orElseGet(last::get);
  }

  private void confirm(AdoptResponse plan) {
    if (format == Format.TABLE || !yes) {
      PlanText.format(plan).stream()
          .map(remote.terminalCapabilities()::replaceUnsupportedCharacters)
          .forEach((format == Format.TABLE ? context.out() : context.err())::println);
      describeRisk(plan)
          .ifPresent((format == Format.TABLE ? context.out() : context.err())::println);
      context.out().flush();
    }
    ConfirmationPrompt.ask(
        context,
        yes,
        "Adopt %s with %s%s?"
            .formatted(
                plan.getCluster(),
                describePrimary(plan),
                discard.isEmpty() ? "" : ", and DELETE the data of " + String.join(", ", discard)));
  }

  private static String describePrimary(AdoptResponse plan) {
    return (plan.getStandbyCluster() ? "the standby leader " : "the primary ") + plan.getPrimary();
  }

  private static Optional<String> describeRisk(AdoptResponse plan) {
    return Optional.of(plan.getRisk())
        .filter(risk -> !risk.isEmpty())
        .map(risk ->
            "Risk%s: %s.".formatted(plan.getStandbyCluster() ? " after a promotion" : "", risk));
  }

  private void printAnswer(AdoptResponse answer) {
    boolean isRefused = answer.getOutcome() == AdoptionOutcome.ADOPTION_OUTCOME_REFUSED;
    List<String> lines =
        new ArrayList<>(
            isRefused && !dryRun ? PlanText.formatObstacles(answer) : PlanText.format(answer));
    if (dryRun && answer.getGuarantees().isEmpty()) {
      describeRisk(answer).ifPresent(lines::add);
    }
    String command =
        "primacy adopt "
            + answer.getCluster()
            + (discard.isEmpty() ? "" : " --discard " + String.join(",", discard));
    lines.add(
        switch (answer.getOutcome()) {
          case ADOPTION_OUTCOME_POSSIBLE ->
              "No obstacle was found, and nothing was changed. To go on with %s: %s"
                  .formatted(describePrimary(answer), command);
          case ADOPTION_OUTCOME_UNDER_WAY ->
              "The adoption is under way; primacy status says what it waits for. To follow it: "
                  + command;
          case ADOPTION_OUTCOME_NOTHING_TO_DO ->
              answer.getCluster() + " is managed already; nothing was done";
          default -> "";
        });
    if (!answer.getGuarantees().isEmpty()) {
      lines.add("At present, " + answer.getGuarantees() + ".");
    }
    print(
        answer,
        () ->
            lines.stream()
                .map(remote.terminalCapabilities()::replaceUnsupportedCharacters)
                .toList());
    if (isRefused) {
      throw new CommandFailure(
          Exit.FAILED, "nothing was changed; remove the obstacles, and repeat the command");
    }
  }

  private void awaitAdoption(ManagerClient managers, AdoptResponse begun) {
    String name = begun.getCluster();
    context.printMessage(
        "the adoption is under way, and goes on even if you interrupt this command");
    AtomicBoolean isAdoptingCluster = new AtomicBoolean();
    Optional<ClusterStatus> end =
        new RequestProgress(
                context,
                new AwaitedStatus(managers, name, Duration.ofSeconds(wait)),
                begun.getRevision())
            .await(now -> {
              isAdoptingCluster.set(now.getPhase() == Phase.PHASE_ADOPTING);
              return listPendingSteps(now);
            });
    if (end.isEmpty()) {
      print(
          begun,
          () ->
              List.of(
                  "Taking over the cluster is not complete, so do not rely on a failover yet."));
      // Suggest a release only while the whole cluster is being adopted. In a managed cluster, a
      // release would end automatic failover for all nodes.
      String wayOut =
          isAdoptingCluster.get()
              ? "to abort: primacy release " + name
              : "to replace the data of a standby that cannot follow: primacy reinit %s NODE"
                  .formatted(name);
      throw new CommandFailure(
          Exit.STILL_RUNNING,
          "not finished after %d s; to wait longer, repeat the command; %s"
              .formatted(wait, wayOut));
    }
    ClusterStatus status = end.get();
    print(
        begun.toBuilder()
            .setOutcome(AdoptionOutcome.ADOPTION_OUTCOME_ADOPTED)
            .setPrimary(begun.getStandbyCluster() ? begun.getPrimary() : status.getPrimary())
            .setGuarantees(status.getAdoption().getGuarantees())
            .build(),
        () -> formatResult(status));
  }

  private static List<String> listPendingSteps(ClusterStatus status) {
    if (status.getPhase() == Phase.PHASE_OBSERVING) {
      throw new CommandFailure(
          Exit.FAILED,
          "the cluster was released meanwhile (primacy release), and is only observed; see: primacy history");
    }
    if (status.getAdoption().getOutdated()) {
      throw new CommandFailure(
          Exit.FAILED,
          "the primary has changed meanwhile, so the cluster is not adopted; repeat the command");
    }
    return status.getPhase() == Phase.PHASE_STEADY
            || status.getPhase() == Phase.PHASE_FOLLOWING
            || status.getPhase() == Phase.PHASE_ADOPTING
        ? status.getAdoption().getWaitsForList()
        : List.of("the primary is being replaced");
  }

  private static List<String> formatResult(ClusterStatus status) {
    List<String> lines = new ArrayList<>();
    lines.add(
        status.getPhase() == Phase.PHASE_FOLLOWING
            ? status.getName()
                + " is adopted as a standby cluster: it follows its source, and takes no writes."
            : "%s is adopted: %s is primary in epoch %d."
                .formatted(status.getName(), status.getPrimary(), status.getEpoch()));
    if (!status.getAdoption().getGuarantees().isEmpty()) {
      lines.add(
          "From %s on, %s."
              .formatted(
                  HistoryText.TIME.format(
                      Instant.ofEpochMilli(WallClock.millis()).atZone(ZoneId.systemDefault())),
                  status.getAdoption().getGuarantees()));
    }
    lines.add(
        "To see what is left, such as clones and restarts: primacy check " + status.getName());
    return lines;
  }
}
