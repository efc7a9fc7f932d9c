package dev.primacy.manager.tracking;

import dev.primacy.api.v1.LostCommits;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.rebuild.Rebuilds;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Matches the cancelled commits that agents have discarded with the cluster's history. Each agent
 * keeps its own record of them, and has it in every report.
 */
public record CancelledCommitLosses(ClusterState state, Map<NodeId, ServerDetails> details) {

  /** Returns the losses of the rebuilds in the history, oldest first. */
  public List<LostCommits> list() {
    return state.rebuilds().history().stream().flatMap(rebuild -> find(rebuild).stream()).toList();
  }

  /** Returns how many commits a change of primary may have lost. */
  public long countLostBy(OperationRecord operation) {
    return state.rebuilds().history().stream()
        .filter(rebuild -> findCause(rebuild).equals(Optional.of(operation)))
        .flatMap(rebuild -> find(rebuild).stream())
        .mapToLong(LostCommits::getCount)
        .max()
        .orElse(0);
  }

  private Optional<LostCommits> find(Rebuilds.Ordered rebuild) {
    return details
        .getOrDefault(rebuild.node(), ServerDetails.getDefaultInstance())
        .getLostCommitsList()
        .stream()
        .filter(lost -> lost.getOrder() == rebuild.order())
        .findFirst();
  }

  /** Finds the operation that ended the rebuilt node's last time as primary. */
  private Optional<OperationRecord> findCause(Rebuilds.Ordered rebuild) {
    return state.history().reversed().stream()
        .filter(operation -> operation.id() < rebuild.order() && operation.choice().isPresent())
        .takeWhile(
            operation -> !operation.choice().orElseThrow().candidate().equals(rebuild.node()))
        .reduce((_, earlier) -> earlier);
  }
}
