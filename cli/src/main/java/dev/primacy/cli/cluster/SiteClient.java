package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.GetSiteRequest;
import dev.primacy.api.v1.GetSiteResponse;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.OperatorServiceGrpc.OperatorServiceBlockingStub;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.output.StatusText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import dev.primacy.wire.EnumMapping;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * One site as the {@code site} commands see it. All its requests are safe to repeat, so it
 * tolerates the loss of managers.
 */
final class SiteClient {
  static final String USER = System.getProperty("user.name", "unknown");
  // This polling interval is short and does not grow, because writes may have stopped.
  private static final Duration SHORT_INTERVAL = Duration.ofMillis(40);
  private static final Duration LONG_INTERVAL = Duration.ofMillis(250);
  // A request may take this long, because the agents may have to check a configuration first.
  private static final int REQUEST_SECONDS = 15;

  private final ManagerClient managers;
  private final String cluster;
  private final Duration limit;
  private final CommandContext context;
  private GetSiteResponse last;

  /**
   * @param seconds how long each step may take without progress
   */
  SiteClient(ManagerClient managers, ClusterParameter name, int seconds, CommandContext context) {
    this.managers = managers;
    this.cluster = name.resolveName(managers);
    this.limit = Duration.ofSeconds(seconds);
    this.context = context;
    this.last = fetch(false);
  }

  String cluster() {
    return cluster;
  }

  /** The newest answer. */
  GetSiteResponse last() {
    return last;
  }

  ClusterStatus status() {
    return last.getStatus();
  }

  boolean isStandbyCluster() {
    return last.hasId();
  }

  /**
   * Whether this site is handing or has handed the writes over to the other site, and the other
   * site has not taken them yet.
   */
  boolean handsOverTo(SiteClient other) {
    return other.isStandbyCluster()
        && status().getSite().hasSuccessor()
        && status().getSite().getSuccessor() == other.last.getId();
  }

  GetSiteResponse fetch(boolean inspect) {
    return managers.query(o ->
        o.getSite(GetSiteRequest.newBuilder().setCluster(cluster).setInspect(inspect).build()));
  }

  void requireOtherSiteOfSameDatabase(SiteClient other) {
    if (!Collections.disjoint(last.getAddressesList(), other.last.getAddressesList())) {
      throw refuse("both client files lead to the same site; give one file for each site");
    }
    String own = status().getSystemId();
    String theirs = other.status().getSystemId();
    if (own.isEmpty() || theirs.isEmpty()) {
      throw refuse("one of the sites has no data yet; see primacy status at both");
    }
    if (!own.equals(theirs)) {
      throw refuse(
          "the sites hold different databases, with the system identifiers %s and %s; check the client files and the cluster's name"
              .formatted(own, theirs));
    }
  }

  static CommandFailure refuse(String why) {
    return new CommandFailure(Exit.FAILED, "nothing was done: " + why);
  }

  SiteChangeResponse send(Function<OperatorServiceBlockingStub, SiteChangeResponse> request) {
    Deadline deadline = Deadline.after(limit);
    while (true) {
      try {
        return managers.query(
            o -> request.apply(o.withDeadlineAfter(REQUEST_SECONDS, TimeUnit.SECONDS)));
      } catch (CommandFailure e) {
        if (deadline.hasPassed()
            || (e.exit() != Exit.NO_MANAGER && e.exit() != Exit.STILL_RUNNING)) {
          throw e;
        }
      }
      await(_ -> Optional.empty(), LONG_INTERVAL);
    }
  }

  /** Waits until the function returns no obstacle. Use it while clients can still write. */
  void await(Function<GetSiteResponse, Optional<String>> obstacle) {
    await(obstacle, LONG_INTERVAL);
  }

  /** Like {@link #await}, but polls more often. Use it while writes wait for this command. */
  void awaitClosely(Function<GetSiteResponse, Optional<String>> obstacle) {
    await(obstacle, SHORT_INTERVAL);
  }

  private void await(Function<GetSiteResponse, Optional<String>> obstacle, Duration interval) {
    ProgressTimeout timeout = new ProgressTimeout(limit);
    Deadline quiet = Deadline.after(Duration.ofSeconds(3));
    while (true) {
      Optional<String> silence = refresh();
      Optional<String> why = silence.or(() -> obstacle.apply(last));
      if (why.isEmpty()) {
        return;
      }
      if (silence.isEmpty()
          && status().getWaiting() == NoActionReason.NO_ACTION_REASON_WRITING_CHECKPOINT) {
        timeout.restart(); // clients go on, and the checkpoint makes progress
      }
      timeout.observe(status());
      if (timeout.hasPassed()) {
        throw new CommandFailure(
            Exit.STILL_RUNNING,
            "after %d s without progress, %s; see primacy status, and repeat the command"
                .formatted(limit.toSeconds(), why.get()));
      }
      if (quiet.hasPassed()) {
        context.printMessage("waiting: " + why.get());
        quiet = Deadline.after(Duration.ofSeconds(20));
      }
      LockSupport.parkNanos(interval.toNanos());
    }
  }

  /**
   * Returns why there is no newer answer. A manager that starts knows an old state at first, or no
   * cluster at all.
   */
  private Optional<String> refresh() {
    try {
      GetSiteResponse answer = fetch(false);
      if (answer.getStatus().getRevision() < status().getRevision()) {
        return Optional.of("a manager still replays its Raft log");
      }
      last = answer;
      return Optional.empty();
    } catch (CommandFailure e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  void awaitPrimary() {
    awaitClosely(site ->
        site.getStatus().getPhase() != Phase.PHASE_STEADY
            ? Optional.of("the promoted site has no confirmed primary yet")
            : Optional.empty());
  }

  /**
   * Waits until the standby leader streams from a primary, and all nodes whose agents work stream
   * too.
   */
  void awaitStreaming() {
    await(site ->
        site.getStatus().getNodesList().stream()
            .filter(node ->
                node.getName().equals(site.getStatus().getSite().getStandbyLeader())
                    || !isExcused(node))
            .filter(node ->
                node.getState() != NODE_STATE_STREAMING
                    || node.getTimeline() != site.getLineage().getCurrent().getNumber())
            .map(node ->
                "%s does not follow the writable site yet (%s%s)"
                    .formatted(
                        node.getName(),
                        EnumMapping.toWords(node.getState()),
                        StatusText.describeCopyProgress(node)))
            .findFirst()
            .or(() ->
                site.getStatus().getSite().getStandbyLeader().isEmpty()
                    ? Optional.of("the standby cluster has no standby leader yet")
                    : Optional.empty()));
  }

  private static boolean isExcused(NodeStatus node) {
    return node.getState() == NODE_STATE_SILENT
        || node.getAgentPaused()
        || node.getObserved()
        || node.getDetails().getReplayPace().getDelayMillis() > 0;
  }

  void restartPrimary() {
    new NodeRestart(managers, cluster, (int) limit.toSeconds(), true, _ -> {})
        .restart(status().getPrimary());
  }
}
