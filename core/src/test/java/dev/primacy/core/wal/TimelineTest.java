package dev.primacy.core.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.RecoveryGeneration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TimelineTest {

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 1000})
  void anOrderedTimelineIsKnownAsSuchAlsoAfterRecoveriesOfTheManagers(long recoveries) {
    long decision = new RecoveryGeneration(recoveries, 7).toGlobalIndex(12);

    assertThat(new Timeline(2, decision).isOrdered()).isTrue();
  }
}
