package dev.primacy.wire;

import dev.primacy.api.v1.AsyncFallbackMode;
import dev.primacy.api.v1.AsyncFallbackPolicy;
import dev.primacy.api.v1.ShownPosition;
import dev.primacy.core.cluster.Observation;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.Position;
import dev.primacy.core.decision.StalledCommits;
import java.time.Duration;
import java.util.Locale;

/** Converts single values, such as observations and policies, to the API's types for operators. */
public final class ApiValueMapper {

  private ApiValueMapper() {}

  /** Returns an enum constant as the value of a metric label. */
  public static String label(Enum<?> word) {
    return word.name().toLowerCase(Locale.ROOT);
  }

  public static dev.primacy.api.v1.Observation sighting(Observation sighting) {
    return dev.primacy.api.v1.Observation.newBuilder()
        .setObserver(sighting.observer())
        .setHeldUpBy(sighting.heldUpBy())
        .setSeen(ApiEnums.SEEN.write(sighting.seen()))
        .setMillisAgo(sighting.millisAgo())
        .build();
  }

  static dev.primacy.api.v1.CommitWait commitWait(StalledCommits wait) {
    dev.primacy.api.v1.CommitWait.Builder builder =
        dev.primacy.api.v1.CommitWait.newBuilder()
            .setMillis(wait.lasting().toMillis())
            .setRequired(wait.required());
    for (StalledCommits.Missing missing : wait.missing()) {
      builder
          .addMissingBuilder()
          .setNode(missing.node().name())
          .setAbsence(ApiEnums.ABSENCE.write(missing.absence()));
    }
    wait.untilAsyncFallback().ifPresent(left -> builder.setAsyncFallbackInMillis(left.toMillis()));
    return builder.build();
  }

  public static ShownPosition position(Position position) {
    return ShownPosition.newBuilder()
        .setTimeline(position.timeline().number())
        .setLsn(position.lsn().toString())
        .build();
  }

  public static dev.primacy.api.v1.Policy policy(Policy policy) {
    return dev.primacy.api.v1.Policy.newBuilder()
        .setRequired(policy.required())
        .setAsyncFallback(degrade(policy.asyncFallback()))
        .setLossBoundBytes(policy.lossBoundBytes())
        .setAutomation(ApiEnums.AUTOMATION.write(policy.automation()))
        .setSilentMillis(policy.times().silent().toMillis())
        .setEffectMillis(policy.times().grace().toMillis())
        .setDropMillis(policy.times().drop().toMillis())
        .setCaughtUpBytes(policy.times().caughtUpBytes())
        .setLeaseMillis(policy.lease().map(l -> l.length().toMillis()).orElse(0L))
        .setIsolationLimitMillis(policy.isolationLimit().map(Duration::toMillis).orElse(0L))
        .build();
  }

  private static AsyncFallbackPolicy degrade(dev.primacy.core.cluster.AsyncFallbackPolicy degrade) {
    return switch (degrade) {
      case dev.primacy.core.cluster.AsyncFallbackPolicy.Never _ ->
          AsyncFallbackPolicy.newBuilder()
              .setMode(AsyncFallbackMode.ASYNC_FALLBACK_MODE_NEVER)
              .build();
      case dev.primacy.core.cluster.AsyncFallbackPolicy.After after ->
          AsyncFallbackPolicy.newBuilder()
              .setMode(AsyncFallbackMode.ASYNC_FALLBACK_MODE_AFTER)
              .setAfterMillis(after.limit().toMillis())
              .build();
      case dev.primacy.core.cluster.AsyncFallbackPolicy.BySize _ ->
          AsyncFallbackPolicy.newBuilder()
              .setMode(AsyncFallbackMode.ASYNC_FALLBACK_MODE_BY_SIZE)
              .build();
    };
  }
}
