package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ChecksumFailuresTest {

  private final ChecksumFailures three = ChecksumFailures.NONE.withReading(3, 1000);

  @Test
  void aResetOfTheStatisticsRepairsNothing() {
    assertThat(three.withReading(0, 0).unrepaired()).isEqualTo(3);
    assertThat(three.withReading(0, 0).withReading(2, 2000).unrepaired()).isEqualTo(5);
  }

  @Test
  void afterARepairOnlyNewFailuresCount() {
    ChecksumFailures repaired = ChecksumFailures.parse(three.withRepair().format());

    assertThat(repaired.withReading(3, 1000).unrepaired()).isZero();
    assertThat(repaired.withReading(1, 500).unrepaired()).as("a dropped database").isZero();
    assertThat(repaired.withReading(1, 2000).unrepaired()).as("after a crash").isOne();
    assertThat(repaired.withReading(4, 500).unrepaired()).as("with a clock set back").isOne();
  }

  @Test
  void aDamagedFileEndsNoReport() {
    assertThat(ChecksumFailures.parse("").unrepaired()).isOne();
  }
}
