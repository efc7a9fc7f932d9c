package dev.primacy.manager.pause;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ResumeRequest;
import dev.primacy.api.v1.ResumeResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.ResumePreflight;
import dev.primacy.core.preflight.ResumePreflight.Finding;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.Deadline;
import dev.primacy.wire.PauseMapper;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** Handles requests to end a pause, or the delay of failovers after many in a row. */
public record ResumeHandler(ReplicatedClusters clusters) {
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration INTERVAL = Duration.ofMillis(20);

  public ResumeResponse handle(ResumeRequest request) {
    ClusterState state = clusters.requireManagedView(request.getCluster()).state();
    Optional<NodeId> node = runPreflight(request).node();
    if (state.isStandbyCluster() && !request.getPrimary().isEmpty()) {
      throw Refusal.of(
              Refusal.Reason.BAD_MESSAGE,
              "nothing was done: a standby cluster resumes without a primary; "
                  + ResumeText.suggestAdoption(state))
          .toException();
    }
    if (node.isPresent() && !request.getPrimary().isEmpty()) {
      throw Refusal.of(
              Refusal.Reason.BAD_MESSAGE,
              "nothing was done: --primary is for the pause of a whole cluster, so leave out --node")
          .toException();
    }
    if (node.isPresent() && state.pauses().find(node).isEmpty()) {
      ReplicatedClusters.requireNoPause(state);
    }
    return handle(request, state);
  }

  /** Ends the pause as it is in {@code state}, and no later one. */
  ResumeResponse handle(ResumeRequest request, ClusterState state) {
    Optional<NodeId> node = ReplicatedClusters.resolveOptionalNode(state, request.getNode());
    ResumeResponse.Builder answer =
        ResumeResponse.newBuilder()
            .setCluster(request.getCluster())
            .setCounted(node.isEmpty() ? state.failovers().count() : 0);
    PauseMapper.write(state.pauses()).stream()
        .filter(other -> !other.getNode().equals(request.getNode()))
        .forEach(answer::addOtherPauses);
    Optional<Pauses.Pause> pause = state.pauses().find(node);
    if (pause.isEmpty()) {
      if (answer.getCounted() > 0 && !request.getDryRun()) {
        clusters.applyCommand(state, new ReplicatedCommand.ResumeFailovers());
      }
      return answer.build();
    }
    // The last reports may be older than the operator's last step. Repeating the pause gives each
    // agent a new order, which it answers with a new observation.
    long revision =
        clusters.applyCommand(state, new ReplicatedCommand.BeginPause(node, pause.get()));
    ResumePreflight found = awaitReports(request, revision);
    ClusterState checked = found.view().state();
    if (!checked.pauses().find(node).equals(pause)) {
      throw new ReplicatedClusters.ChangedMeanwhileException();
    }
    Optional<ReplicatedCommand> command = found.buildCommand();
    if (request.getDryRun()) {
      command.ifPresent(resume -> clusters.check(checked, resume));
    } else if (command.isPresent()) {
      clusters.applyCommand(checked, command.get());
      answer.setResumed(true);
    }
    return answer
        .setRefused(command.isEmpty())
        .addAllFindings(ResumeText.describeNodes(found))
        .build();
  }

  private ResumePreflight awaitReports(ResumeRequest request, long revision) {
    Deadline deadline = Deadline.after(REPORT_TIMEOUT);
    while (true) {
      ResumePreflight found = runPreflight(request);
      boolean complete =
          found.view().state().revision() >= revision
              && found.listAffectedNodes().stream().noneMatch(id -> isAwaited(found, id));
      if (complete || deadline.hasPassed()) {
        return found;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  private static boolean isAwaited(ResumePreflight found, NodeId id) {
    boolean isSilent =
        Set.of(Finding.AGENT_SILENT, Finding.SERVER_SILENT, Finding.OLD_PRIMARY_UNCONTROLLED)
            .contains(found.checkNode(id));
    return isSilent && (!found.passes(id) || found.view().findFreshReport(id).isPresent());
  }

  ResumePreflight runPreflight(ResumeRequest request) {
    ClusterView view = clusters.view(request.getCluster());
    ClusterState state = view.state();
    return new ResumePreflight(
        view,
        ReplicatedClusters.resolveOptionalNode(state, request.getNode()),
        ReplicatedClusters.resolveOptionalNode(state, request.getPrimary()),
        request.getDiscardList().stream()
            .map(name -> ReplicatedClusters.requireNode(state, name))
            .toList());
  }
}
