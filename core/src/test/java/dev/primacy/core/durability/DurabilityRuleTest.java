package dev.primacy.core.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.id.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DurabilityRuleTest {

  private static final SyncStandbyGrant B = new SyncStandbyGrant(new NodeId("b"), 2);
  private static final SyncStandbyGrant C = new SyncStandbyGrant(new NodeId("c"), 3);

  @Test
  void asksPostgresByGrantInOneOrder() {
    assertThat(DurabilityRule.anyOf(1, List.of(C, B)).formatStandbyNames())
        .isEqualTo("ANY 1 (\"b_2\", \"c_3\")");
    assertThat(DurabilityRule.anyOf(1, List.of(C, B)))
        .isEqualTo(DurabilityRule.anyOf(1, List.of(B, C)));
  }

  @Test
  void nobodyToAskIsNotTheSameAsAskingNobody() {
    assertThat(DurabilityRule.anyOf(1, List.of()).formatStandbyNames())
        .isEqualTo(DurabilityRule.SENTINEL);
    assertThat(DurabilityRule.anyOf(1, List.of()).isAsync()).isFalse();
    assertThat(DurabilityRule.NONE_REQUIRED.formatStandbyNames()).isEmpty();
    assertThat(DurabilityRule.NONE_REQUIRED.isAsync()).isTrue();
  }

  @Test
  void aNodeCountsOnce() {
    SyncStandbyGrant again = new SyncStandbyGrant(B.node(), 9);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> DurabilityRule.anyOf(1, List.of(B, again)));
    assertThatIllegalArgumentException().isThrownBy(() -> DurabilityRule.anyOf(-1, List.of(B)));
    assertThatIllegalArgumentException().isThrownBy(() -> DurabilityRule.anyOf(0, List.of(B)));
    assertThatIllegalArgumentException().isThrownBy(() -> new SyncStandbyGrant(B.node(), 0));
  }

  /** Checks the table in the protocol document that shows which failures (A, W) tolerates. */
  @ParameterizedTest
  @CsvSource({"1, 1, 1", "2, 1, 2", "2, 2, 1", "3, 2, 2", "4, 2, 3", "5, 3, 3", "0, 1, 0"})
  void needsSoManyCandidates(int syncStandbys, int required, int candidates) {
    List<SyncStandbyGrant> all =
        IntStream.rangeClosed(1, syncStandbys)
            .mapToObj(i -> new SyncStandbyGrant(new NodeId("n" + i), i))
            .toList();
    assertThat(DurabilityRule.anyOf(required, all).candidatesNeeded()).isEqualTo(candidates);
  }

  @Test
  void degradesBySizeOnlyWithASingleStandby() {
    assertThat(new AsyncFallbackPolicy.BySize().computeDelayFor(1)).isPresent();
    assertThat(new AsyncFallbackPolicy.BySize().computeDelayFor(2)).isEmpty();
    assertThat(new AsyncFallbackPolicy.Never().computeDelayFor(1)).isEmpty();
    assertThat(new AsyncFallbackPolicy.After(Duration.ofSeconds(3)).computeDelayFor(5))
        .hasValue(Duration.ofSeconds(3));
  }
}
