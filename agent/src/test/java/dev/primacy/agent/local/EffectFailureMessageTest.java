package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.wal.Timeline;
import org.junit.jupiter.api.Test;

final class EffectFailureMessageTest {

  @Test
  void tellsWhatCouldNotBeDoneAndWhy() {
    assertThat(EffectFailureMessage.describeFailure(new StartDetached(), "no room"))
        .isEqualTo("cannot start PostgreSQL as a standby: no room");
    assertThat(EffectFailureMessage.describeFailure(new Clone("b:5432", 50), "nobody answers"))
        .isEqualTo("cannot clone b:5432: nobody answers");
    assertThat(
            EffectFailureMessage.describeFailure(
                new Promote(new Timeline(9, 4711), 4, DurabilityRule.NONE_REQUIRED), "no"))
        .isEqualTo("cannot promote to timeline 9: no");
  }
}
