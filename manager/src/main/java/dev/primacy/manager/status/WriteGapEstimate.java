package dev.primacy.manager.status;

import dev.primacy.api.v1.ReplayPace;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.WriteGap;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.ExpectedTakeover;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Estimates for how long no commit would be acknowledged if the primary changed now.
 *
 * <p>The new primary must replay all its WAL before it is promoted. Meanwhile the standbys replay
 * theirs, because PostgreSQL connects to a new primary only after that. The first commit waits for
 * the quickest of them.
 */
public record WriteGapEstimate(ClusterView view, Map<NodeId, ServerDetails> details) {

  /** About how long a change of primary takes if nothing has to be replayed. */
  private static final Duration PROMOTION_ESTIMATE = Duration.ofSeconds(1);

  /** How long it takes until one node has done its part. */
  private record Wait(NodeId node, Duration time, boolean unknown) {
    static final Comparator<Wait> QUICKEST =
        Comparator.comparing(Wait::unknown).thenComparing(Wait::time);

    Wait atLeast(Duration least) {
      return time.compareTo(least) < 0 ? new Wait(node, least, unknown) : this;
    }
  }

  /** Estimates a switchover, with the stop that the managers would choose now. */
  public Optional<WriteGap> estimateSwitchover(NodeId target) {
    return estimate(ExpectedTakeover.ofFirstCommitAfterSwitchover(view, target))
        .map(gap ->
            gap.toBuilder()
                .setShutdownCheckpoint(ExpectedTakeover.needsOldPrimary(view, target))
                .build());
  }

  /** Returns empty if too few standbys would be left to acknowledge a commit. */
  public Optional<WriteGap> estimate(ExpectedTakeover takeover) {
    NodeId candidate = takeover.candidate();
    int required = takeover.required();
    // A promotion ends both a replay pause and an apply delay, so neither is added here.
    Wait promoted = estimateReplay(candidate);
    Optional<Wait> followed =
        required == 0
            ? Optional.of(promoted)
            : takeover.followers().stream()
                .map(id -> estimateTimeToFollow(id, promoted))
                .sorted(Wait.QUICKEST)
                .skip(required - 1L)
                .findFirst();
    Optional<Wait> fallback =
        view.state()
            .asyncFallbackDelay()
            .map(limit ->
                new Wait(
                    followed.map(Wait::node).orElse(candidate),
                    promoted.time().plus(limit),
                    false));
    return Stream.concat(followed.stream(), fallback.stream())
        .min(Wait.QUICKEST)
        .map(acknowledged -> {
          Wait last = Wait.QUICKEST.compare(acknowledged, promoted) > 0 ? acknowledged : promoted;
          Duration time = acknowledged.atLeast(promoted.time()).time();
          return WriteGap.newBuilder()
              .setMillis(takeover.untilFenced().plus(PROMOTION_ESTIMATE).plus(time).toMillis())
              .setConfiguredMillis(takeover.configured().toMillis())
              .setUnknown(last.unknown())
              .setCandidate(candidate.name())
              .setSlowest(last.unknown() || time.isPositive() ? last.node().name() : "")
              .setRequired(required)
              .build();
        });
  }

  private Wait estimateReplay(NodeId node) {
    return view.runningStandby(node)
        .map(s -> {
          long speed = replayPaceOf(node).getBytesPerSecond();
          return speed > 0
              ? new Wait(node, Duration.ofSeconds(s.unreplayedBytes() / speed), false)
              : new Wait(
                  node,
                  Duration.ZERO,
                  replayPaceOf(node).hasBytesPerSecond() || !view.isUsualLag(s.unreplayedBytes()));
        })
        .orElse(new Wait(node, Duration.ZERO, false));
  }

  private Wait estimateTimeToFollow(NodeId node, Wait promoted) {
    Wait replay = estimateReplay(node);
    return view.runningStandby(node)
        .map(_ -> {
          // The agent resumes a paused replay only when there is a new primary.
          Duration time =
              replayPaceOf(node).getPaused() ? promoted.time().plus(replay.time()) : replay.time();
          // An apply delay counts only up to the progress timeout, because it is suspended once
          // commits have
          // waited that long. If the node lacks WAL, it is not known whether, and how fast, it
          // would fetch that WAL.
          boolean lacksWal = !FailoverReadiness.keepsUp(view, node);
          return new Wait(node, time, replay.unknown() || lacksWal)
              .atLeast(
                  Duration.ofMillis(
                      Math.min(
                          replayPaceOf(node).getDelayMillis(),
                          view.times().progressTimeout().toMillis())));
        })
        .orElse(replay);
  }

  private ReplayPace replayPaceOf(NodeId node) {
    return details.getOrDefault(node, ServerDetails.getDefaultInstance()).getReplayPace();
  }
}
