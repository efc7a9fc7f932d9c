package dev.primacy.cli.managers;

import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;

import dev.primacy.api.v1.LeaveGroupRequest;
import dev.primacy.api.v1.LeaveGroupResponse;
import dev.primacy.api.v1.LostCluster;
import dev.primacy.api.v1.RecoverClusterRequest;
import dev.primacy.api.v1.RecoverClusterResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.output.RecoveryText;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code managers recover} command: forms a new group after a majority of the managers has lost
 * its directories.
 */
@Command(
    name = "recover",
    description = {
      "Forms a new group after a majority of the managers, or all, have lost their directories.",
      "The new group takes over each cluster from the copy of the cluster state that its agents keep.",
      "The databases continue to run.",
      "Start all managers first, the lost ones with empty directories.",
      "For a single lost manager, use `primacy managers replace`."
    })
final class RecoverManagersCommand extends RemoteCommand {

  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(60);
  // Rejected agents reconnect within half a second, and the managers must first elect a leader.
  private static final Duration AGENT_CONNECT_TIMEOUT = Duration.ofSeconds(5);

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster to take over. Default: all.")
  private @Nullable String cluster;

  @Option(
      names = "--gone",
      split = ",",
      paramLabel = "NODE,...",
      description = {
        "Nodes that do not answer and that you declare lost. Commits and cluster state that only these nodes hold are lost.",
        "If they come back, their data are replaced by a copy of the primary's data."
      })
  private List<String> gone = new ArrayList<>();

  @Option(
      names = "--lost-managers",
      split = ",",
      paramLabel = "MANAGER,...",
      description =
          "Managers that do not answer because their hosts are lost for good. If one of them still"
              + " runs, two manager groups could control the same nodes.")
  private List<String> lostManagers = new ArrayList<>();

  @Option(names = "--dry-run", description = "Only show what would be done.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not ask for confirmation. This declares no node lost.")
  private boolean yes;

  RecoverManagersCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    Optional<LeaveGroupResponse> old = findLostGroup(managers);
    if (old.isPresent() && !bootstrapGroup(managers, old.get())) {
      return;
    }
    List<String> lost = awaitLostClusters(managers);
    if (lost.isEmpty()) {
      context
          .out()
          .println(
              "nothing to recover: the managers have the state of all clusters whose agents"
                  + " answer");
      return;
    }
    if (!gone.isEmpty() && lost.size() > 1) {
      throw new CommandFailure(
          Exit.USAGE,
          "--gone works for one cluster only; add its name to the command: "
              + String.join(" ", lost));
    }
    recover(managers, lost);
  }

  /**
   * Returns the remaining members of the old group; empty if the managers have a leader. Managers
   * that are still starting or electing a leader get some seconds for it.
   */
  private Optional<LeaveGroupResponse> findLostGroup(ManagerClient managers) {
    boolean isSettled =
        new Poller(managers.progress(), "the managers to settle", SETTLE_TIMEOUT)
            .pollUntil(() ->
                hasLeader(managers) || isLost(managers) ? Optional.of(true) : Optional.empty())
            .isPresent();
    return isSettled && hasLeader(managers)
        ? Optional.empty()
        : Optional.of(managers.sendRecoveryDryRun(r -> r.leaveGroup(buildLeaveRequest(true))));
  }

  private boolean isLost(ManagerClient managers) {
    try {
      var _ = managers.sendRecoveryDryRun(r -> r.leaveGroup(buildLeaveRequest(true)));
      return true;
    } catch (CommandFailure e) {
      return false;
    }
  }

  /** Returns whether there is a new group; false after a dry run. */
  private boolean bootstrapGroup(ManagerClient managers, LeaveGroupResponse old) {
    context
        .out()
        .println(
            old.getMembersCount() == 0
                ? "All managers have lost their directories. They will form a new group."
                : ("The Raft log of the old group is left only on %s. That is no majority, so the old"
                        + " group can never decide again. All managers will form a new group. The old Raft log is kept in %s.")
                    .formatted(
                        String.join(" and ", old.getMembersList()),
                        "set-aside/ of its manager.data_dir"));
    if (dryRun) {
      context
          .out()
          .println(
              "The new group will then take over each cluster from the copy of the cluster state that its agents keep. Only that group can check the nodes, so it may still refuse if an agent does not answer.");
      return false;
    }
    ConfirmationPrompt.ask(context, yes, "Form a new group of managers?");
    var _ = managers.sendRecovery(r -> r.leaveGroup(buildLeaveRequest(false)));
    if (new Poller(managers.progress(), "the new group to elect a leader", ELECTION_TIMEOUT)
        .pollUntil(() -> hasLeader(managers) ? Optional.of(true) : Optional.empty())
        .isEmpty()) {
      throw new CommandFailure(
          Exit.STILL_RUNNING,
          "the managers have no leader yet; to see which one is missing: primacy managers");
    }
    context.out().println("the new group has a leader");
    return true;
  }

  /** Whether the managers have a leader. While all of them restart, none of them answers. */
  private static boolean hasLeader(ManagerClient managers) {
    try {
      return !NO_LEADER.isIn(managers.fetchStatus("").getDiagnosticsList());
    } catch (CommandFailure e) {
      return false;
    }
  }

  private LeaveGroupRequest buildLeaveRequest(boolean only) {
    return LeaveGroupRequest.newBuilder().setDryRun(only).addAllLostManagers(lostManagers).build();
  }

  private List<String> awaitLostClusters(ManagerClient managers) {
    return new Poller(managers.progress(), "the agents to connect", AGENT_CONNECT_TIMEOUT)
        .pollUntil(() -> Optional.of(listLostClusters(managers)).filter(found -> !found.isEmpty()))
        .orElse(List.of());
  }

  private List<String> listLostClusters(ManagerClient managers) {
    return managers.fetchStatus("").getLostList().stream()
        .map(LostCluster::getName)
        .filter(name -> cluster == null || cluster.equals(name))
        .toList();
  }

  private void recover(ManagerClient managers, List<String> lost) {
    List<String> left = new ArrayList<>();
    for (String name : lost) {
      RecoverClusterResponse plan = fetchPlan(managers, name);
      RecoveryText.format(plan, ZoneId.systemDefault()).forEach(context.out()::println);
      boolean possible = RecoveryText.isCertain(plan) || gone.containsAll(plan.getMissingList());
      if (!possible) {
        left.add(
            "primacy managers recover %s --gone %s"
                .formatted(name, String.join(",", plan.getMissingList())));
      } else if (!dryRun) {
        execute(managers, name);
      }
    }
    if (!left.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "start the missing agents and repeat this command. If such a node has its data but has lost its agent.state_dir, adopt the servers instead, as /usr/share/primacy/docs/guides/managers.md shows. Only if you accept the loss, type: "
              + String.join("; ", left));
    }
  }

  /** Returns what is known about the cluster, after its agents had some time to reconnect. */
  private RecoverClusterResponse fetchPlan(ManagerClient managers, String name) {
    return new Poller(managers.progress(), "the agents of " + name, AGENT_CONNECT_TIMEOUT)
        .pollUntil(() ->
            Optional.of(send(managers, name, true))
                .filter(plan -> gone.containsAll(plan.getMissingList())))
        .orElseGet(() -> send(managers, name, true));
  }

  private void execute(ManagerClient managers, String name) {
    ConfirmationPrompt.ask(
        context,
        yes,
        "Take over cluster %s%s?"
            .formatted(
                name,
                gone.isEmpty()
                    ? ""
                    : ", and LOSE the commits that are only on " + String.join(", ", gone)));
    RecoverClusterResponse done = send(managers, name, false);
    if (!done.getRecovered()) {
      RecoveryText.format(done, ZoneId.systemDefault()).forEach(context.out()::println);
      throw new CommandFailure(
          Exit.FAILED,
          name + " was not taken over, because its state has just changed; repeat this command");
    }
    boolean isPaused =
        new Poller(managers.progress(), "the status of " + name, SETTLE_TIMEOUT)
            .pollUntil(() ->
                managers.fetchStatus("").getClustersList().stream()
                    .filter(c -> c.getName().equals(name))
                    .findFirst())
            .filter(PauseDiagnostics::isPaused)
            .isPresent();
    String next =
        isPaused
            ? "but it is paused, so there is no failover until: primacy resume " + name
            : "and failovers are possible again";
    context.out().println("%s: the managers have taken it over, %s".formatted(name, next));
  }

  private RecoverClusterResponse send(ManagerClient managers, String name, boolean only) {
    RecoverClusterRequest request =
        RecoverClusterRequest.newBuilder()
            .setCluster(name)
            .addAllGone(gone)
            .setDryRun(only)
            .setRequestedBy(System.getProperty("user.name", "unknown"))
            .build();
    return only
        ? managers.sendRecoveryDryRun(r -> r.recoverCluster(request))
        : managers.sendRecovery(r -> r.recoverCluster(request));
  }
}
