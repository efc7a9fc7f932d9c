package dev.primacy.manager.tracking;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.manager.control.FakeLog;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A log that applies each entry at once, and counts them. */
final class ApplyingLog extends FakeLog {

  LogStatus.Role role = LogStatus.Role.LEADER;
  int entries;
  private AllClusters committed;

  ApplyingLog(ClusterState state) {
    committed = FakeLog.only(state);
  }

  @Override
  public CompletionStage<SubmissionResult<AllClusters.Outcome>> submit(Entry entry, long term) {
    AllClusters.Applied applied = committed.apply(entry, ++entries);
    committed = applied.states();
    return CompletableFuture.completedStage(
        new SubmissionResult.Applied<>(entries, term, applied.outcome()));
  }

  @Override
  public Published<AllClusters> published() {
    return new Published<>(committed, 0, 0);
  }

  @Override
  public LogStatus status() {
    return new LogStatus(role, 1, Optional.empty(), 1, 1, List.of(), -1, true);
  }
}
