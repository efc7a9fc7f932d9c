package dev.primacy.agent.local;

import static dev.primacy.api.v1.RejoinStep.REJOIN_STEP_CATCHING_UP;
import static dev.primacy.api.v1.RejoinStep.REJOIN_STEP_CLONING;
import static dev.primacy.api.v1.RejoinStep.REJOIN_STEP_CONNECTING;
import static dev.primacy.api.v1.RejoinStep.REJOIN_STEP_REPLAYING;
import static dev.primacy.api.v1.RejoinStep.REJOIN_STEP_RESTARTING;
import static dev.primacy.api.v1.RejoinStep.REJOIN_STEP_REWINDING;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.Rejoin;
import dev.primacy.api.v1.RejoinStep;
import dev.primacy.api.v1.ServerDetailsOrBuilder;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.observation.LagTrend;
import dev.primacy.core.observation.ProgressMarks;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Follows a standby from a restart, a local replay, a pause or a rebuild until it has caught up,
 * and tells whether it makes progress. A standby that only loses its stream does not rejoin: that
 * is a fault.
 */
final class RejoinWatch {

  private static final Duration STALL_TIMEOUT = Duration.ofMinutes(1);
  // A standby that has nothing left to replay connects within seconds, or not at all.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);
  // The managers report the lag with a delay, and then need a moment to make the node synchronous.
  private static final Duration END_DELAY = Duration.ofSeconds(5);
  private static final long MAX_USUAL_LAG_BYTES = 16 << 20;

  /** The most WAL that was left in a step, and when. */
  private record Peak(long bytesLeft, MonoTime at) {}

  private final Map<RejoinStep, Peak> peaks = new EnumMap<>(RejoinStep.class);
  private ProgressMarks marks = new ProgressMarks();
  private LagTrend trend = new LagTrend();
  private Optional<MonoTime> advancedAt = Optional.empty(); // empty unless the node rejoins
  private MonoTime behindAt = new MonoTime(0);
  private Optional<RejoinStep> rebuild = Optional.empty();
  private long rebuildOrder;
  private long incarnation;
  private OptionalLong writeLagBytes = OptionalLong.empty(); // unknown when a stream begins
  private boolean isPaused;
  private Optional<MonoTime> pausedAt = Optional.empty();

  synchronized void recordGoal(Goal goal) {
    isPaused = goal instanceof Goal.Paused;
    if (!(goal instanceof Goal.Rebuild ordered)) {
      rebuild = Optional.empty();
    } else if (ordered.order() != rebuildOrder) {
      rebuildOrder = ordered.order();
      end();
    }
  }

  synchronized void recordEffect(LocalEffect effect) {
    if (effect instanceof LocalEffect.Rewind) {
      rebuild = Optional.of(REJOIN_STEP_REWINDING);
    } else if (effect instanceof LocalEffect.Clone) {
      rebuild = Optional.of(REJOIN_STEP_CLONING);
    }
  }

  /** Takes the WAL that this standby has yet to receive, which only the managers know. */
  synchronized void setWriteLag(long bytes) {
    writeLagBytes = OptionalLong.of(bytes);
  }

  /**
   * Returns empty unless the node rejoins.
   *
   * @param details must have the figures of {@link WorkProgress}
   * @param replayBytesLeft the local WAL that a server without a stream has yet to replay
   */
  synchronized Optional<Rejoin> observe(
      LocalFacts facts, ServerDetailsOrBuilder details, long replayBytesLeft, MonoTime now) {
    RejoinStep step = findStep(facts, details, replayBytesLeft);
    if (step != REJOIN_STEP_CATCHING_UP) {
      writeLagBytes = OptionalLong.empty();
      trend = new LagTrend();
    }
    long left = step == REJOIN_STEP_CATCHING_UP ? measureLag(facts, details) : replayBytesLeft;
    if (step != REJOIN_STEP_CATCHING_UP || left > MAX_USUAL_LAG_BYTES) {
      behindAt = now;
    }
    if (isPaused) {
      pausedAt = Optional.of(now);
    }
    // The end of a pause interrupts the stream, but does not stop a running server.
    boolean isResumed =
        step != REJOIN_STEP_RESTARTING
            && pausedAt.filter(at -> now.since(at).compareTo(END_DELAY) <= 0).isPresent();
    boolean mayBegin =
        facts.incarnation() != incarnation
            || facts.incarnation() == 0
            || facts.isStopping()
            || isResumed
            || rebuild.isPresent()
            || replayBytesLeft > 0;
    incarnation = facts.incarnation();
    if (isPaused
        || facts.server() instanceof ObservedServer.Primary
        || details.getReplayPace().getWaitsForDelay()
        || now.since(behindAt).compareTo(END_DELAY) > 0
        || (advancedAt.isEmpty() && !mayBegin)) {
      end();
      return Optional.empty();
    }
    if (recordProgress(step, details, left, now)) {
      advancedAt = Optional.of(now);
    }
    // A cold standby's lag grows at first, and may then fall for long without reaching a new low.
    boolean isLagFalling = writeLagBytes.isPresent() && trend.record(left, now);
    Duration timeout = step == REJOIN_STEP_CONNECTING ? CONNECT_TIMEOUT : STALL_TIMEOUT;
    return Optional.of(
        Rejoin.newBuilder()
            .setStep(step)
            .setProgress(
                isCountedByRebuild(details, left)
                    ? details.getCopying()
                    : estimate(step, left, now))
            .setStalled(!isLagFalling && now.since(advancedAt.orElseThrow()).compareTo(timeout) > 0)
            .build());
  }

  private void end() {
    advancedAt = Optional.empty();
    marks = new ProgressMarks();
    peaks.clear();
  }

  private RejoinStep findStep(
      LocalFacts facts, ServerDetailsOrBuilder details, long replayBytesLeft) {
    if (rebuild.isPresent()) {
      return rebuild.get();
    }
    if (facts.isStopping()) {
      return REJOIN_STEP_RESTARTING;
    }
    if (details.hasCopying() || replayBytesLeft > 0) {
      return REJOIN_STEP_REPLAYING;
    }
    if (facts.server() instanceof ObservedServer.Standby standby) {
      return details.getReplayPace().getStreaming()
              || standby.upstream().equals(Optional.of(ObservedServer.Upstream.ARCHIVE))
          ? REJOIN_STEP_CATCHING_UP
          : REJOIN_STEP_CONNECTING;
    }
    return REJOIN_STEP_RESTARTING;
  }

  private long measureLag(LocalFacts facts, ServerDetailsOrBuilder details) {
    return writeLagBytes.orElse(0)
        + (facts.server() instanceof ObservedServer.Standby standby
                && details.getReplayPace().getDelayMillis() == 0
            ? standby.unreplayedBytes()
            : 0);
  }

  /** A phase of a rebuild that counts no bytes may be waiting for a local replay, which does. */
  private static boolean isCountedByRebuild(ServerDetailsOrBuilder details, long left) {
    return details.hasCopying() && (left == 0 || details.getCopying().getTotalBytes() > 0);
  }

  /** Returns whether the node has begun a step for the first time, or has got further. */
  private boolean recordProgress(
      RejoinStep step, ServerDetailsOrBuilder details, long left, MonoTime now) {
    boolean hasAdvanced = !peaks.containsKey(step);
    peaks.merge(step, new Peak(left, now), (old, next) -> left > old.bytesLeft() ? next : old);
    boolean isLeftKnown = step != REJOIN_STEP_CATCHING_UP || writeLagBytes.isPresent();
    if (left > 0 && isLeftKnown && !isCountedByRebuild(details, left)) {
      return marks.record(step.name(), -left) || hasAdvanced;
    }
    for (Map.Entry<String, Long> work : details.getProgressMap().entrySet()) {
      hasAdvanced |= marks.record(work.getKey(), work.getValue());
    }
    return hasAdvanced;
  }

  private Copying estimate(RejoinStep step, long left, MonoTime now) {
    Peak peak = peaks.getOrDefault(step, new Peak(left, now));
    long done = peak.bytesLeft() - left;
    Copying.Builder progress = Copying.newBuilder();
    if (left > 0) {
      progress.setDoneBytes(done).setTotalBytes(peak.bytesLeft());
    }
    if (left > 0 && done > 0) {
      progress.setMillisLeft(Math.round((double) now.millisSince(peak.at()) * left / done));
    }
    return progress.build();
  }
}
