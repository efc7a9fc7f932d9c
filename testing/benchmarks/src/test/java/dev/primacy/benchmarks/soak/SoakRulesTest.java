package dev.primacy.benchmarks.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The soak's choices and judgements, without a cluster. */
class SoakRulesTest {
  private final CommitLedger ledger = new CommitLedger();

  @Test
  void aSeedAlwaysDrawsTheSameRoundsWithEveryChoreAndFault() {
    SoakPlan plan =
        new SoakPlan(7, Duration.ZERO, List.of(), List.of(), UnreliableArchive.Tool.PLAIN, 0);
    List<Round> rounds = plan.drawRounds().limit(Fault.values().length).toList();
    assertThat(plan.drawRounds().limit(rounds.size()).map(Round::toString).map(Round::parse))
        .isEqualTo(rounds);
    assertThat(rounds).map(Round::chore).contains(Chore.values());
    assertThat(rounds).map(Round::fault).contains(Fault.values());
  }

  @Test
  void aSeedAlwaysDrawsEveryComplicationAndOnlyWhereItMatters() {
    SoakPlan plan =
        new SoakPlan(7, Duration.ZERO, List.of(), List.of(), UnreliableArchive.Tool.PLAIN, 0);
    List<Round> rounds = plan.drawRounds().limit(50).toList();
    assertThat(plan.drawRounds().limit(rounds.size()).map(Round::toString).map(Round::parse))
        .isEqualTo(rounds);
    assertThat(rounds.stream().flatMap(round -> round.complication().stream()))
        .contains(Complication.values());
    assertThat(rounds)
        .anyMatch(round -> round.complication().isEmpty())
        .allMatch(round -> round.complication().stream().allMatch(each -> each.mattersIn(round)));
  }

  @Test
  void aWrongRoundIsAnsweredWithTheKnownNames() {
    assertThatThrownBy(() -> Round.parse("pause:flood:primary:1ms:1s"))
        .hasMessageContaining("power_loss");
  }

  @Test
  void aLateAnswerIsNoSecondPrimaryButALateCommitIs() {
    CommitLedger.Attempt early = ledger.begin();
    ledger.acknowledge(ledger.begin(), 2, 200);
    ledger.acknowledge(early, 1, 100);
    ledger.requireOnePrimary();
    ledger.acknowledge(ledger.begin(), 1, 300);
    assertThatThrownBy(ledger::requireOnePrimary).isInstanceOf(Check.Violation.class);
  }

  @Test
  void onlyTheAllowedEndOfATimelineMayBeLost() {
    List.of(100, 200, 300).forEach(position -> ledger.acknowledge(ledger.begin(), 1, position));
    List<CommitLedger.Commit> commits = ledger.takeUnchecked();
    BitSet rows = new BitSet();
    rows.set(1);
    ledger.requireRows(commits, rows, 150);
    assertThatThrownBy(() -> ledger.requireRows(commits, rows, 50)).hasMessageContaining("row 2");
    rows.set(2);
    assertThatThrownBy(() -> ledger.requireRows(commits, rows, 0)).hasMessageContaining("row 3");
    assertThatThrownBy(() -> ledger.requireRows(List.of(), new BitSet(), 150))
        .hasMessageContaining("earlier rounds");
  }

  @ParameterizedTest
  @CsvSource({"10 12 14 16 18 20, true", "10 10 10 10 10 90, false", "5 20 21 22 22 22, false"})
  void aSteadyRiseIsGrowthButNeitherAPeakNorAWarmUp(String samples, boolean hasGrown) {
    assertThat(
            new ResourceUse.Gauge(
                    "threads", 3, Stream.of(samples.split(" ")).map(Long::valueOf).toList())
                .hasGrown())
        .isEqualTo(hasGrown);
  }
}
