package dev.primacy.agent.settings;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class WalRetentionTest {

  private static final long GB = 1L << 30;

  @Test
  void keepsMoreTheFartherAStandbyIsBehind() {
    assertThat(WalRetention.wanted(GB / 8, GB, 100 * GB)).isZero();
    assertThat(WalRetention.wanted(GB / 2, GB, 100 * GB)).isEqualTo(4);
    assertThat(WalRetention.wanted(3 * GB, 3 * GB, 100 * GB)).isEqualTo(16);
  }

  @Test
  void neverFillsTheDisk() {
    assertThat(WalRetention.wanted(3 * GB, 3 * GB, 6 * GB)).isEqualTo(8);
    assertThat(WalRetention.wanted(3 * GB, 4 * GB, 0)).isEqualTo(4);
    assertThat(WalRetention.wanted(3 * GB, 4 * GB, -1)).isZero();
  }
}
