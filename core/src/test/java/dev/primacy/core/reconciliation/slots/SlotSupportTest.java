package dev.primacy.core.reconciliation.slots;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SlotSupportTest {

  @ParameterizedTest
  @CsvSource({
    "logical, 160014, LOCAL",
    "logical, 180006, FAILOVER",
    "replica, 180006, NONE",
    "replica, 190000, FAILOVER",
    "minimal, 190000, NONE"
  })
  void fromVersion19OnTheDefaultLevelIsEnough(String level, int version, SlotSupport expected) {
    assertThat(SlotSupport.of(level, version)).isEqualTo(expected);
  }
}
