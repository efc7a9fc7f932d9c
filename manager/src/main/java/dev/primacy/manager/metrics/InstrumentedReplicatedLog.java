package dev.primacy.manager.metrics;

import dev.primacy.consensus.GroupChangeResult;
import dev.primacy.consensus.LogListener;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.core.id.ManagerId;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Wraps the replicated log, and measures how long each entry takes, by result. */
public final class InstrumentedReplicatedLog<E, S, R> implements ReplicatedLog<E, S, R> {

  private static final String APPLIED = "applied";
  private static final String NOT_LEADING = "not_leading";
  private static final String REFUSED = "refused";
  private static final String UNKNOWN = "unknown";

  private final ReplicatedLog<E, S, R> log;
  private final Metrics metrics;

  public InstrumentedReplicatedLog(ReplicatedLog<E, S, R> log, Metrics metrics) {
    this.log = log;
    this.metrics = metrics;
    // Creates the metrics now, because a new leader's first entry must not wait for that.
    List.of(APPLIED, NOT_LEADING, REFUSED, UNKNOWN)
        .forEach(answer -> metrics.registerHistogram(ManagerMetric.RAFT_COMMIT, answer));
  }

  @Override
  public CompletionStage<SubmissionResult<R>> submit(E command, long term) {
    long since = System.nanoTime();
    return log.submit(command, term).whenComplete((answer, _) -> recordCommitTime(answer, since));
  }

  @Override
  public CompletionStage<SubmissionResult<SubmissionResult.Proof>> confirmLeadership() {
    long since = System.nanoTime();
    return log.confirmLeadership().whenComplete((answer, _) -> recordCommitTime(answer, since));
  }

  private void recordCommitTime(SubmissionResult<?> answer, long since) {
    metrics.recordDuration(
        ManagerMetric.RAFT_COMMIT, Duration.ofNanos(System.nanoTime() - since), toLabel(answer));
  }

  private static String toLabel(SubmissionResult<?> answer) {
    return switch (answer) {
      case SubmissionResult.Applied<?> _ -> APPLIED;
      case SubmissionResult.NotLeading<?> _ -> NOT_LEADING;
      case SubmissionResult.Refused<?> _ -> REFUSED;
      case SubmissionResult.Unknown<?> _ -> UNKNOWN;
    };
  }

  @Override
  public CompletionStage<GroupChangeResult> transferLeadership(ManagerId to) {
    return log.transferLeadership(to);
  }

  @Override
  public CompletionStage<GroupChangeResult> addMember(Member newcomer) {
    return log.addMember(newcomer);
  }

  @Override
  public CompletionStage<GroupChangeResult> removeMember(ManagerId manager) {
    return log.removeMember(manager);
  }

  @Override
  public Published<S> published() {
    return log.published();
  }

  @Override
  public void addListener(LogListener<S> listener) {
    log.addListener(listener);
  }

  @Override
  public LogStatus status() {
    return log.status();
  }

  @Override
  public void close() {
    log.close();
  }
}
