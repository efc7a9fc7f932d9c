package dev.primacy.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.CloneSettings;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RebuildCostsTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a small database after a batch job, 2300, 2300, 1900, 9000, true",
    "no room for a second copy, 2300, 2300, 1900, 2000, false",
    "just after a checkpoint, 2300, 300, 1900, 9000, false",
    "a gain of seconds, 1100, 100, 30, 9000, false",
    "a large database, 100000, 30000, 2000000, 9000000, false"
  })
  void clonesOnlyIfThatIsClearlyQuicker(
      String what, long walMb, long replayMb, long dataMb, long freeMb, boolean clones) {
    RebuildCosts costs = new RebuildCosts(walMb << 20, replayMb << 20, dataMb << 20, freeMb << 20);

    assertThat(costs.favoursClone(CloneSettings.DEFAULT)).as(what).isEqualTo(clones);
    assertThat(
            costs.favoursClone(
                new CloneSettings(
                    Optional.of("restore"), CloneSettings.From.PRIMARY, Optional.empty())))
        .isFalse();
    assertThat(
            costs.favoursClone(
                new CloneSettings(
                    Optional.empty(), CloneSettings.From.PRIMARY, Optional.of(1L << 20))))
        .isFalse();
  }
}
