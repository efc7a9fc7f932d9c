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
        .forEach(answer -> metrics.expect(ManagerMetric.RAFT_COMMIT, answer));
  }

  @Override
  public CompletionStage<SubmissionResult<R>> submit(E command, long term) {
    long since = System.nanoTime();
    return log.submit(command, term).whenComplete((answer, _) -> note(answer, since));
  }

  @Override
  public CompletionStage<SubmissionResult<SubmissionResult.Proof>> confirmLeadership() {
    long since = System.nanoTime();
    return log.confirmLeadership().whenComplete((answer, _) -> note(answer, since));
  }

  private void note(SubmissionResult<?> answer, long since) {
    metrics.time(
        ManagerMetric.RAFT_COMMIT, Duration.ofNanos(System.nanoTime() - since), word(answer));
  }

  private static String word(SubmissionResult<?> answer) {
    return switch (answer) {
      case SubmissionResult.Applied<?> _ -> APPLIED;
      case SubmissionResult.NotLeading<?> _ -> NOT_LEADING;
      case SubmissionResult.Refused<?> _ -> REFUSED;
      case SubmissionResult.Unknown<?> _ -> UNKNOWN;
    };
  }

  @Override
  public CompletionStage<GroupChangeResult> handOver(ManagerId to) {
    return log.handOver(to);
  }

  @Override
  public CompletionStage<GroupChangeResult> add(Member newcomer) {
    return log.add(newcomer);
  }

  @Override
  public CompletionStage<GroupChangeResult> remove(ManagerId manager) {
    return log.remove(manager);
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
