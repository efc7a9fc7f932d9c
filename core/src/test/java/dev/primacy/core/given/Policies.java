package dev.primacy.core.given;

import dev.primacy.core.cluster.Policy;
import java.time.Duration;

/** Policies that differ from the default one in a single subject. */
public final class Policies {
  private Policies() {}

  public static Policy standbys(int required) {
    return of(required, Policy.Times.DEFAULT, false);
  }

  public static Policy remoteApply(int required) {
    return of(required, Policy.Times.DEFAULT, true);
  }

  public static Policy delayed(int required, long seconds) {
    return of(required, Policy.Times.forDelay(Duration.ofSeconds(seconds)), false);
  }

  private static Policy of(int required, Policy.Times times, boolean remoteApply) {
    Policy usual = Policy.QUORUM;
    return new Policy(
        required,
        usual.asyncFallback(),
        usual.loss(),
        times,
        usual.lease(),
        usual.budget(),
        usual.isolationLimit(),
        remoteApply,
        false);
  }
}
