package dev.primacy.core.reconciliation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.order.Goal;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PrewarmPassTest {

  private static final Goal FOLLOWS = new Goal.FollowSource(List.of("a:5432"), false);
  private final PrewarmPass pass = new PrewarmPass(1, List.of("a:5432"), 50 << 20, 3);

  @Test
  void aFailoverAPauseAndTheKeyEndIt() {
    assertThat(PrewarmPass.find(buildTurn(FOLLOWS), 1, 0)).isPresent();
    assertThat(PrewarmPass.find(buildTurn(FOLLOWS), 0, 0)).isEmpty();
    assertThat(
            List.of(
                new Goal.Detached(),
                new Goal.Paused(Goal.Paused.Serving.READS),
                new Goal.Observe(false, true)))
        .allMatch(goal -> PrewarmPass.find(buildTurn(goal), 1, 0).isEmpty());
  }

  @Test
  void onlyARequestBeginsAtOnce() {
    assertThat(pass.schedule(buildTurn(FOLLOWS), 2, 0).delay()).isZero();
    assertThat(pass.schedule(buildTurn(FOLLOWS), 3, 0).delay()).isPositive();
  }

  @ParameterizedTest
  @CsvSource({"0, 60", "1, 1", "2, 2", "6, 32", "7, 60", "65, 60"})
  void anUnfinishedPassIsRepeatedSoonAndThenLessOften(int unfinished, long minutes) {
    assertThat(pass.schedule(buildTurn(FOLLOWS), 3, unfinished).interval()).hasMinutes(minutes);
  }

  @Test
  void joinsClosePagesIntoReadsOfALimitedSize() {
    BitSet pages = new BitSet();
    IntStream.of(2, 5, 17, 18, 100, 103).forEach(pages::set);
    assertThat(PrewarmPass.planReads(pages))
        .containsExactly(
            new PrewarmPass.Read(2, 16), new PrewarmPass.Read(18, 1), new PrewarmPass.Read(100, 4));
  }

  @ParameterizedTest
  @CsvSource({"131072, 500, 2000", "8192, 250, 1000", "8192, 30000, 30000"})
  void limitsBytesAndReadsAndYieldsToABusyDisk(long bytes, long tookMicros, long restMicros) {
    assertThat(pass.computeRest(bytes, Duration.ofNanos(tookMicros * 1000)))
        .hasNanos(restMicros * 1000);
  }

  private static Turn buildTurn(Goal goal) {
    return new Turn(
        FactsBuilder.facts(StandbyBuilder.aStandby().build()).build(),
        goal,
        new MonoTime(0),
        false);
  }
}
