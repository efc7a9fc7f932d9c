package dev.primacy.agent.replication.copy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.process.EffectOutcome;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CopySpaceTest {

  private static final long KILOBYTES = 1L << 50; // more than any disk has

  @TempDir private Path place;

  @Test
  void endsACopyThatWouldFillTheDisk() {
    CopySpace space =
        new CopySpace(
            List.of(place),
            place,
            false,
            Optional.of(new CopySpace.OldData(place, Path.of("/signal"))));
    assertThat(space.isTooSmall("waiting for checkpoint")).isFalse();
    assertThat(space.isTooSmall(progress(0, 1))).isFalse();
    assertThat(space.failIfOutOfSpace()).isEqualTo(EffectOutcome.DONE);
    assertThat(space.isTooSmall(progress(KILOBYTES - 1, KILOBYTES))).isFalse();
    assertThat(space.isTooSmall(progress(0, KILOBYTES))).isTrue();
    assertThat(space.failIfOutOfSpace())
        .isInstanceOfSatisfying(
            EffectOutcome.Failed.class,
            failed ->
                assertThat(failed.reason())
                    .contains(
                        "needs " + (KILOBYTES >> 10) + " MB", "MB are free", "touch /signal"));
  }

  @Test
  void advisesNoDeletionToANodeWithoutData() {
    CopySpace space = new CopySpace(List.of(place), place, false, Optional.empty());

    assertThat(space.isTooSmall(progress(0, KILOBYTES))).isTrue();

    assertThat(space.failIfOutOfSpace().toString())
        .contains("free some space")
        .doesNotContain("touch");
  }

  private static String progress(long done, long total) {
    return "%d/%d kB (0%%), 0/1 tablespace".formatted(done, total);
  }
}
