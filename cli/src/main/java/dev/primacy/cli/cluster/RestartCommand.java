package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_IN_FORMER_UNIT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_PREVENTS_START;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RAISED_TO_START;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_SETTING;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_WRONG_PERMISSIONS;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.NodeStatuses;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import dev.primacy.manager.diagnostics.ServerDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.postgres.config.StandbyLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code restart} command: restarts PostgreSQL on one node, or on all nodes in turn. */
@Command(
    name = "restart",
    description = {
      "Restarts PostgreSQL, so that it uses changed settings.",
      "Standbys come first, one at a time. The primary is restarted by a switchover.",
      "It is restarted in place if it is the only node, or to lower max_connections."
    })
public final class RestartCommand extends RemoteCommand {

  private static final Set<ServerFindingKind> REASONS =
      Set.of(
          SERVER_FINDING_KIND_RESTART_PENDING,
          SERVER_FINDING_KIND_RAISED_TO_START,
          ServerFindingKind.SERVER_FINDING_KIND_LOWER_THAN_PRIMARY,
          SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED,
          SERVER_FINDING_KIND_IN_FORMER_UNIT);

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(names = "--node", paramLabel = "NODE", description = "Restart only this node.")
  private String node = "";

  @Option(
      names = "--rolling",
      description =
          "Restart the nodes one after the other: those that need it, or all if none does.")
  private boolean rolling;

  @Option(
      names = "--in-place",
      description = "Keep the primary on its node. Writes stop while it restarts.")
  private boolean inPlace;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "120s",
      description =
          "The time budget of a switchover, and how long to wait for each node."
              + ProgressTimeout.HELP)
  private int wait;

  RestartCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (rolling != node.isEmpty()) {
      throw new CommandFailure(
          Exit.USAGE, "nothing was done: give either --node NODE or --rolling, for all nodes");
    }
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveName(managers);
    ClusterStatus status = managers.fetchStatus(name).getClusters(0);
    ManagedClusterCheck.requireManaged(status);
    List<NodeStatus> nodes = listInRestartOrder(status);
    requireNoPause(status);
    nodes.forEach(next -> requireStartable(status, next));
    NodeStatus last = nodes.getLast();
    boolean lowers =
        last.getRole() == Role.ROLE_PRIMARY
            && last.getDetails().getFindingsList().stream()
                .anyMatch(RestartCommand::mayLowerALimit);
    boolean stays = inPlace || lowers || status.getNodesCount() == 1;
    List<String> steps = listSteps(nodes, lowers);
    boolean withPrimary = steps.contains(last.getName()) && last.getRole() == Role.ROLE_PRIMARY;
    List<NodeStatus> leftOut = nodes.stream().filter(n -> !steps.contains(n.getName())).toList();
    leftOut.forEach(n ->
        context.printMessage(
            "%1$s needs no restart, and is left out; to restart it anyway: primacy restart %2$s --node %1$s"
                .formatted(n.getName(), name)));
    String primary =
        stays
            ? ", and stop writes while the primary " + last.getName() + " restarts"
            : ", and move the primary to another node";
    NodeRestart restart = new NodeRestart(managers, name, wait, stays, context::printMessage);
    nodes.stream()
        .filter(next -> steps.contains(next.getName()))
        .flatMap(next -> restart.findWarning(next).stream())
        .forEach(warning -> context.printMessage("warning: " + warning));
    ConfirmationPrompt.ask(
        context,
        yes,
        "Restart PostgreSQL on %s%s?"
            .formatted(String.join(", then ", steps), withPrimary ? primary : ""));
    leftOut.forEach(restart::awaitEarlierRestart);
    restart(restart, steps);
    ClusterStatus after = managers.fetchStatus(name).getClusters(0);
    if (!after.getPrimary().isEmpty() && !after.getPrimary().equals(status.getPrimary())) {
      context.out().println(after.getPrimary() + " is now the primary");
    }
    after.getNodesList().stream()
        .flatMap(n ->
            formatFindings(
                after,
                n,
                Set.of(SERVER_FINDING_KIND_RESTART_PENDING, SERVER_FINDING_KIND_RAISED_TO_START))
                .stream())
        .distinct()
        .forEach(context::printMessage);
    // Check the skipped nodes again, because an agent that has just started reports its findings
    // late.
    for (NodeStatus skipped : leftOut) {
      if (NodeStatuses.find(after, skipped.getName())
          .filter(n -> needsRestart(n, true))
          .isPresent()) {
        throw new CommandFailure(
            Exit.FAILED,
            skipped.getName() + " was left out, but needs a restart now; repeat this command");
      }
    }
  }

  /**
   * Returns the nodes to restart, in order. A repeated command must not begin again with the nodes
   * that the first run has restarted.
   */
  private List<String> listSteps(List<NodeStatus> nodes, boolean lowers) {
    // A standby's raised limit alone does not make the restart selective. On a smaller host, that
    // finding returns with each start.
    boolean isSelective = lowers || nodes.stream().anyMatch(n -> needsRestart(n, true));
    List<String> steps = new ArrayList<>();
    nodes.stream()
        .filter(n -> !isSelective || needsRestart(n, lowers && n.getRole() != Role.ROLE_PRIMARY))
        .forEach(n -> steps.add(n.getName()));
    if (lowers && nodes.size() > 1) {
      context.printMessage(
          "standbys raise limits such as max_connections before their primary, and lower them after it; so they may be restarted twice");
      nodes.subList(0, nodes.size() - 1).forEach(n -> steps.add(n.getName()));
    }
    return steps;
  }

  /**
   * Whether a finding of the node calls for a restart. A raised limit does not count before the
   * primary's restart, because a standby cannot lower the limit before its primary has.
   */
  private static boolean needsRestart(NodeStatus node, boolean isBeforePrimary) {
    return node.getDetails().getFindingsList().stream()
        .map(ServerFinding::getKind)
        .filter(kind -> !isBeforePrimary || kind != SERVER_FINDING_KIND_RAISED_TO_START)
        .anyMatch(REASONS::contains);
  }

  private void restart(NodeRestart restart, List<String> steps) {
    long begun = System.nanoTime();
    for (int done = 0; done < steps.size(); done++) {
      long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
      String left =
          done == 0
              ? ""
              : ", about " + Amounts.formatMillis(millis * (steps.size() - done) / done) + " left";
      String progress =
          steps.size() == 1 ? "" : " (%d of %d%s)".formatted(done + 1, steps.size(), left);
      context.printMessage("restarting PostgreSQL on " + steps.get(done) + progress);
      restart.restart(steps.get(done));
      context.out().println(steps.get(done) + ": restarted");
    }
  }

  /**
   * Whether a restart may lower a limit such as {@code max_connections}. A switchover cannot lower
   * such a limit, because the next primary has been a standby.
   */
  private static boolean mayLowerALimit(ServerFinding finding) {
    return finding.getKind() == SERVER_FINDING_KIND_RAISED_TO_START
        || (finding.getKind() == SERVER_FINDING_KIND_RESTART_PENDING
            && StandbyLimits.NAMES.contains(finding.getName())
            && (!finding.getOther().matches("\\d{1,18}")
                || Long.parseLong(finding.getOther()) < Long.parseLong(finding.getValue())));
  }

  /**
   * Fails early if a pause prevents a restart. The managers would refuse too, but only after other
   * nodes were restarted.
   */
  private void requireNoPause(ClusterStatus status) {
    for (Pause pause : status.getPausesList()) {
      if (rolling || pause.getNode().isEmpty() || pause.getNode().equals(node)) {
        throw new CommandFailure(
            Exit.FAILED,
            "nothing was restarted, because of a pause; first: "
                + PauseDiagnostics.formatResumeCommand(status.getName(), pause));
      }
    }
  }

  private static void requireStartable(ClusterStatus status, NodeStatus node) {
    if (node.getObserved()) {
      throw new CommandFailure(
          Exit.FAILED, Refusal.forObservedCluster(node.getName(), status.getName()).message());
    }
    if (status.getSite().getDrill().getNode().equals(node.getName())) {
      throw new CommandFailure(
          Exit.FAILED,
          "nothing was restarted, because %s serves a drill; to end it: primacy site follow %s"
              .formatted(node.getName(), status.getName()));
    }
    if (node.getAgentPaused()) {
      throw new CommandFailure(
          Exit.FAILED,
          "nothing was restarted, because %s is paused; primacy status shows how to resume"
              .formatted(node.getName()));
    }
    List<String> obstacles =
        formatFindings(
            status,
            node,
            Set.of(
                SERVER_FINDING_KIND_PREVENTS_START,
                SERVER_FINDING_KIND_WRONG_PERMISSIONS,
                SERVER_FINDING_KIND_UNREADABLE_SETTING));
    if (!obstacles.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "nothing was restarted, because PostgreSQL would not start again on "
              + obstacles.getFirst());
    }
  }

  private static List<String> formatFindings(
      ClusterStatus status, NodeStatus node, Set<ServerFindingKind> kinds) {
    return status.getDiagnosticsList().stream()
        .filter(each ->
            each.getNodesList().contains(node.getName()) && ServerDiagnostics.hasKind(each, kinds))
        .map(Diagnostics::describe)
        .toList();
  }

  /** Returns the nodes to restart, the primary last. */
  private List<NodeStatus> listInRestartOrder(ClusterStatus status) {
    List<NodeStatus> nodes = new ArrayList<>();
    for (Role role : List.of(Role.ROLE_STANDBY, Role.ROLE_UNKNOWN, Role.ROLE_PRIMARY)) {
      status.getNodesList().stream()
          .filter(n -> n.getRole() == role && (rolling || n.getName().equals(node)))

          // A delayed standby cannot stand in for the others after its restart.
          .sorted(Comparator.comparing(n -> n.getDetails().getReplayPace().getDelayMillis() > 0))
          .forEach(nodes::add);
    }
    if (nodes.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "no node '%s' in %s; known: %s"
              .formatted(
                  node,
                  status.getName(),
                  String.join(
                      " ", status.getNodesList().stream().map(NodeStatus::getName).toList())));
    }
    return nodes;
  }
}
