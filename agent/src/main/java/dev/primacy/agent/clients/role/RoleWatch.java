package dev.primacy.agent.clients.role;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.config.RoleChangeCommand;
import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Follows the role of this node, and runs the {@link RoleChangeCommand} after each change, on a
 * thread of its own.
 *
 * <p>One command runs at a time. Roles that have passed meanwhile are left out: a late call for
 * "primary" would send clients to a standby.
 */
public final class RoleWatch implements AgentFeature {

  private static final Logger LOGGER = LoggerFactory.getLogger(RoleWatch.class);
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(1);

  private enum Role {
    UNKNOWN,
    PRIMARY,
    STANDBY_LEADER,
    STANDBY,
    STOPPED;

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private final ClusterId cluster;
  private final NodeId node;
  // If a run already waits, it will find the newest role.
  private final BackgroundTask runner = BackgroundTask.create("role-change");
  private volatile Optional<ServerFinding> failure = Optional.empty();

  // Guarded by this, which is never held while the command runs.
  private Optional<RoleChangeCommand> command;
  private Optional<AgentReport> report = Optional.empty();
  private NodeStanding confirmed = NodeStanding.getDefaultInstance();
  private Role role = Role.UNKNOWN;
  private Role lastRun = Role.UNKNOWN;
  private boolean isDue;
  private boolean beganEmpty;

  public RoleWatch(ClusterId cluster, NodeId node, Optional<RoleChangeCommand> command) {
    this.cluster = cluster;
    this.node = node;
    this.command = command;
  }

  @Override
  public synchronized void onReport(AgentReport newest) {
    report = Optional.of(newest);
    beganEmpty |= !newest.memory().enrolled() && newest.server() instanceof ObservedServer.Absent;
    changeTo(determineRole(newest));
  }

  @Override
  public synchronized void onConfirmation(ReportsReceived confirmation) {
    NodeStanding standing = confirmation.getStanding();
    if (standing.getPrimary().isEmpty() || standing.getEpoch() <= confirmed.getEpoch()) {
      return;
    }
    if (confirmed.getEpoch() == 0 || standing.getFailoverCause().isEmpty()) {
      LOGGER.info(
          "the managers confirm {} as primary (epoch {})",
          standing.getPrimary(),
          standing.getEpoch());
    } else {
      LOGGER.warn(
          "the managers confirm {} as primary (epoch {}) after a failover: {}",
          standing.getPrimary(),
          standing.getEpoch(),
          standing.getFailoverCause());
    }
    confirmed = standing;
    report.ifPresent(this::onReport);
  }

  @Override
  public void reconfigure(AgentSettings changed) {
    setCommand(changed.onRoleChange());
  }

  /**
   * Takes the command of a file that was read again. It runs for the present role if it is new or
   * has failed.
   */
  synchronized void setCommand(Optional<RoleChangeCommand> changed) {
    if (!changed.equals(command) || failure.isPresent()) {
      command = changed;
      scheduleCommand();
    }
  }

  @Override
  public void addDetails(AgentReport report, ServerDetails.Builder details) {
    failure().ifPresent(details::addFindings);
  }

  /** Returns the failure of the last run. */
  Optional<ServerFinding> failure() {
    return failure;
  }

  /**
   * Runs the command for a server that was stopped with its host, and waits a short time for it.
   */
  @Override
  public void onHostShutdown() {
    synchronized (this) {
      report = Optional.empty();
      changeTo(Role.STOPPED);
    }
    runner.shutDown();
    var _ = runner.awaitIdle(SHUTDOWN_TIMEOUT);
  }

  private Role determineRole(AgentReport now) {
    if (!now.memory().managesServer()) {
      return Role.UNKNOWN; // the command may belong to another tool now
    }
    if (now.memory().goal().hidesServer(now.memory().rebuilt())) {
      return Role.STOPPED;
    }
    return switch (now.server()) {
      case ObservedServer.Primary primary
          when confirmed.getConfirmedPrimary()
              && confirmed.getEpoch() == now.promisedEpoch().number()
              // A paused agent writes no new marker after a restart by hand.
              && (primary.marker().equals(now.promisedEpoch()) || now.memory().isPaused()) ->
          Role.PRIMARY;
      case ObservedServer.Standby standby when !standby.isDetached() ->
          standby.upstream().filter(ObservedServer.Upstream::isOtherSite).isPresent()
              ? Role.STANDBY_LEADER
              : Role.STANDBY;
      // Each server starts without an upstream, also one whose data have diverged.
      case ObservedServer.Standby _ -> role == Role.PRIMARY ? Role.STOPPED : role;
      case ObservedServer.Down _, ObservedServer.Absent _ -> Role.STOPPED;
      // A slow server keeps its role. But a replaced primary loses it, even if it hangs and cannot
      // be stopped.
      case ObservedServer.Primary _, ObservedServer.Unresponsive _, ObservedServer.Unusable _ ->
          role == Role.PRIMARY && !confirmed.getConfirmedPrimary() ? Role.STOPPED : role;
    };
  }

  private void changeTo(Role next) {
    boolean hasNeverServed = beganEmpty && role == Role.UNKNOWN;
    if (next != role && !(next == Role.STOPPED && hasNeverServed)) {
      role = next;
      if (command.isPresent()) {
        scheduleCommand();
      }
    }
  }

  private void scheduleCommand() {
    isDue = role != Role.UNKNOWN;
    runner.request(() -> takeNextCall().ifPresent(this::runCommand));
  }

  private record Call(RoleChangeCommand command, Role role, Role previous, long epoch) {}

  private synchronized Optional<Call> takeNextCall() {
    if (command.isEmpty()) {
      failure = Optional.empty();
    }
    if (!isDue || command.isEmpty()) {
      return Optional.empty();
    }
    Call call =
        new Call(
            command.get(),
            role,
            lastRun,
            report.map(r -> r.promisedEpoch().number()).orElse(confirmed.getEpoch()));
    isDue = false;
    lastRun = role;
    return Optional.of(call);
  }

  private void runCommand(Call call) {
    MDC.put("cluster", cluster.name());
    MDC.put("node", node.name());
    String word = call.role().label();
    LOGGER.info("on_role_change runs, because the role of {} is now {}", node, word);
    try {
      Optional<String> problem =
          call.command()
              .run(
                  List.of(
                      call.role() == Role.STOPPED ? "on_stop" : "on_role_change",
                      call.role() == Role.STANDBY ? "replica" : word,
                      cluster.name()),
                  Map.of(
                      "PRIMACY_ROLE",
                      word,
                      "PRIMACY_PREVIOUS_ROLE",
                      call.previous().label(),
                      "PRIMACY_CLUSTER",
                      cluster.name(),
                      "PRIMACY_NODE",
                      node.name(),
                      "PRIMACY_EPOCH",
                      Long.toString(call.epoch())),
                  line -> LOGGER.info("on_role_change says: {}", line));
      problem.ifPresentOrElse(
          what ->
              LOGGER.warn(
                  "on_role_change for the role {} {}; to run it again: systemctl reload primacy-agent",
                  word,
                  what),
          () -> LOGGER.info("on_role_change for the role {} has succeeded", word));
      failure =
          problem.map(what ->
              ServerFinding.newBuilder()
                  .setKind(ServerFindingKind.SERVER_FINDING_KIND_ROLE_CHANGE_FAILED)
                  .setValue(word)
                  .setCause(what)
                  .build());
    } catch (InterruptedException e) {
      LOGGER.info(
          "on_role_change was killed, because the agent exits; the next agent runs it again");
      Thread.currentThread().interrupt();
    }
  }

  /** Kills a running command, so that it cannot overtake that of the next agent. */
  @Override
  public void close() {
    runner.cancel();
    var _ = runner.awaitIdle(KILL_TIMEOUT);
  }
}
