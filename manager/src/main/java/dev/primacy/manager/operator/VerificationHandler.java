package dev.primacy.manager.operator;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_RUNNING;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.CancelVerificationRequest;
import dev.primacy.api.v1.CancelVerificationResponse;
import dev.primacy.api.v1.GetVerificationRequest;
import dev.primacy.api.v1.GetVerificationResponse;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.Verifications;
import dev.primacy.api.v1.VerifyBackupRequest;
import dev.primacy.api.v1.VerifyBackupResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.status.VerificationResults;
import dev.primacy.os.Deadline;
import dev.primacy.os.WallClock;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Begins, shows and cancels verifications of a backup. Their state is in the agents' reports, so a
 * new leader needs nothing from the old one.
 */
record VerificationHandler(ReplicatedClusters clusters, AgentStreams agents) {

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(4);
  private static final Duration INTERVAL = Duration.ofMillis(20);

  /** Holds the lock until the agent reports the run, so that the next request sees it. */
  synchronized VerifyBackupResponse start(VerifyBackupRequest request) {
    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    Optional<NodeId> wanted = ReplicatedClusters.resolveOptionalNode(state, request.getNode());
    Optional<Verification> running =
        VerificationResults.findRunning(view, agents.details(state.id()));
    if (running.isPresent()
        && wanted.isPresent()
        && !running.get().getNode().equals(request.getNode())) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%s is verifying a backup already; wait for it, or cancel it: primacy backup verify %s --cancel"
                  .formatted(running.get().getNode(), state.id()))
          .toException();
    }
    Verification run = running.orElseGet(() -> begin(view, wanted));
    return VerifyBackupResponse.newBuilder()
        .setId(run.getId())
        .setNode(run.getNode())
        .setUnderWay(running.isPresent())
        .build();
  }

  private Verification begin(ClusterView view, Optional<NodeId> wanted) {
    ClusterState state = view.state();
    if (state.isStandbyCluster()) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%s is a standby cluster, and a verification needs a commit, so nothing was verified; run this command at the site that takes the writes"
                  .formatted(state.id()))
          .toException();
    }
    requireCommands(state);
    ReplicatedClusters.requireNoPause(state);
    if (state.lastConfirmedEpoch().isEmpty()) {
      throw buildTooEarlyRefusal(state.id() + " has no primary yet; see why: primacy status");
    }
    NodeId node = wanted.orElseGet(() -> chooseNode(view));
    ReplicatedClusters.requireNoPause(state, node);
    if (!agents.collectLastReports(state.id()).containsKey(node)) {
      throw buildTooEarlyRefusal(
          "the agent of %s does not answer; name another node with --node".formatted(node));
    }
    // The clock may go back, and the agents with the newest results may be down.
    long highest = listKnownRuns(view).mapToLong(Verification::getId).max().orElse(0);
    Verification run =
        Verification.newBuilder()
            .setId(Math.max(WallClock.millis(), highest + 1))
            .setNode(node.name())
            .setSystemId(state.systemId().orElse(0L))
            .build();
    agents.requestVerification(state.id(), run);
    Deadline deadline = Deadline.after(ANSWER_TIMEOUT);
    while (find(view, run.getId()).isEmpty() && !deadline.hasPassed()) {
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
    return run; // if the agent has stalled, the caller goes on waiting
  }

  private static void requireCommands(ClusterState state) {
    var backup = state.configuration().postgres().backup();
    if (backup.verifyCommand().isEmpty() || backup.restoreCommand().isEmpty()) {
      String key =
          backup.verifyCommand().isEmpty() ? "backup.verify_command" : "backup.restore_command";
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%1$s is not set, so nothing was verified; set it as in docs/guides/backups.md: primacy config set %2$s %1$s=COMMAND"
                  .formatted(key, state.id()))
          .toException();
    }
  }

  /** A restore keeps a disk busy, so it prefers a standby for which no commit waits. */
  private static NodeId chooseNode(ClusterView view) {
    ClusterState state = view.state();
    return state.nodes().ids().stream()
        .filter(id ->
            state.nodes().size() == 1
                || DisplayedNode.of(view, id).state() == DisplayedNode.State.STREAMING)
        .filter(id -> !state.pauses().isNodePaused(id))
        .min(
            Comparator.comparing(
                id -> state.nodes().find(id).orElseThrow().settings().acknowledge()))
        .orElseThrow(() ->
            buildTooEarlyRefusal(
                "no standby of %s streams; to restore on another host, such as the primary's, add --node NODE"
                    .formatted(state.id())));
  }

  private static StatusRuntimeException buildTooEarlyRefusal(String why) {
    return Refusal.of(Refusal.Reason.TOO_EARLY, why).toException();
  }

  GetVerificationResponse get(GetVerificationRequest request) {
    GetVerificationResponse.Builder response = GetVerificationResponse.newBuilder();
    find(clusters.view(request.getCluster()), request.getId()).ifPresent(response::setVerification);
    return response.build();
  }

  CancelVerificationResponse cancel(CancelVerificationRequest request) {
    ClusterView view = clusters.view(request.getCluster());
    CancelVerificationResponse.Builder response = CancelVerificationResponse.newBuilder();
    listKnownRuns(view)
        .filter(run -> run.getPhase() == VERIFICATION_PHASE_RUNNING)
        .filter(run -> request.getId() == 0 || request.getId() == run.getId())
        .forEach(run -> {
          agents.cancelVerification(view.state().id(), run);
          response.setId(run.getId()).setNode(run.getNode());
        });
    return response.build();
  }

  private Optional<Verification> find(ClusterView view, long id) {
    return listKnownRuns(view).filter(run -> run.getId() == id).findFirst();
  }

  private Stream<Verification> listKnownRuns(ClusterView view) {
    Map<NodeId, ServerDetails> details = agents.details(view.state().id());
    Verifications results = VerificationResults.collect(view.state(), details);
    return Stream.concat(
            VerificationResults.listLatestRuns(view, details),
            Stream.of(results.getLastSuccess(), results.getLastFailure()))
        .filter(run -> run.getId() != 0);
  }
}
