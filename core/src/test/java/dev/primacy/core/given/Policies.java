package dev.primacy.core.given;

import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_REMOTE_APPLY;

import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.Policy.Budget;
import dev.primacy.core.durability.LeaseTerms;
import java.time.Duration;
import java.util.Optional;

/** Policies that differ from the default one in a single subject. */
public final class Policies {
  private Policies() {}

  public static Policy standbys(int required) {
    return of(required, Policy.Times.SHORT, false);
  }

  public static Policy remoteApply(int required) {
    return of(required, Policy.Times.SHORT, true);
  }

  public static Policy delayed(int required, long seconds) {
    return of(required, Policy.Times.forDelay(Duration.ofSeconds(seconds)), false);
  }

  private static Policy of(int required, Policy.Times times, boolean remoteApply) {
    Policy usual = Policy.QUORUM;
    return new Policy(
        required,
        usual.synchronousFallback(),
        usual.loss(),
        times,
        usual.lease(),
        usual.budget(),
        usual.isolationLimit(),
        KeyValues.DEFAULTS.with(SYNCHRONOUS_REMOTE_APPLY, remoteApply));
  }

  public static Policy withLoss(Policy policy, LossPolicy loss) {
    return copy(policy, loss, policy.lease(), policy.budget());
  }

  public static Policy withLease(Policy policy, LeaseTerms lease) {
    return copy(policy, policy.loss(), Optional.of(lease), policy.budget());
  }

  public static Policy withBudget(Policy policy, Budget budget) {
    return copy(policy, policy.loss(), policy.lease(), budget);
  }

  private static Policy copy(
      Policy policy, LossPolicy loss, Optional<LeaseTerms> lease, Budget budget) {
    return new Policy(
        policy.synchronousStandbys(),
        policy.synchronousFallback(),
        loss,
        policy.times(),
        lease,
        budget,
        policy.isolationLimit(),
        KeyValues.of(policy));
  }
}
