package dev.primacy.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.given.Policies;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class PolicyTest {
  @Test
  void theDefaultDelayGivesTheDefaultLimits() {
    Duration delay = Policy.Times.DEFAULT.failoverDelay();

    assertThat(Policy.Times.forDelay(delay)).isEqualTo(Policy.Times.DEFAULT);
    assertThat(Policy.Times.DEFAULT.maxReportAge()).hasMillis(1200);
    assertThat(LeaseTerms.forDelay(delay)).isEqualTo(LeaseTerms.DEFAULT);
    assertThat(Policy.DEFAULT.isolationLimitInForce()).isEqualTo(Policy.DEFAULT.isolationLimit());
  }

  @Test
  void noOtherLimitEndsBeforeTheDelay() {
    Duration delay = Duration.ofSeconds(60);
    Policy policy = Policies.delayed(1, 60);
    LeaseTerms lease = LeaseTerms.forDelay(delay);

    assertThat(policy.times().progressTimeout()).isGreaterThan(delay);
    assertThat(policy.isolationLimitInForce().orElseThrow()).isGreaterThan(delay);
    assertThat(policy.asyncFallbackDelay(1)).hasValue(delay);
    assertThat(lease.length().minus(lease.renewalInterval())).isGreaterThan(delay);
  }
}
