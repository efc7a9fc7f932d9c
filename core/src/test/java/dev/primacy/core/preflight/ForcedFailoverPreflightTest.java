package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.preflight.ForcedFailoverPreflight.Check;
import dev.primacy.core.preflight.ForcedFailoverPreflight.Fencing;
import dev.primacy.core.report.ObservedServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the checks that an operator sees before a forced failover. */
final class ForcedFailoverPreflightTest {

  private final ClusterBuilder cluster =
      aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .silent("a", 60_000)
          .given(v -> v.judged(Verdict.UNREACHABLE));

  private ForcedFailoverPreflight plan(String to) {
    return ForcedFailoverPreflight.of(cluster.view(), Texts.node(to));
  }

  private List<Check> missing(String to) {
    return plan(to).findings().stream()
        .filter(f -> !f.passed())
        .map(ForcedFailoverPreflight.Finding::check)
        .toList();
  }

  @Test
  void withBothStandbysNothingIsLostAndNobodyHasToSayAnything() {
    ForcedFailoverPreflight plan = plan("b");
    assertThat(plan.isPossible()).isTrue();
    assertThat(plan.fencing()).isEqualTo(Fencing.PROVABLE);
    assertThat(plan.losesNothing()).isTrue();
    assertThat(plan.lacks()).isEmpty();
    assertThat(plan.findings())
        .extracting(ForcedFailoverPreflight.Finding::check)
        .containsExactly(Check.values());
  }

  @Test
  void withOneOfThemTheArithmeticIsShown() {
    cluster.silent("c", 60_000).given(v -> v.sampled("1:140"));
    ForcedFailoverPreflight plan = plan("b");
    assertThat(plan.isPossible()).isTrue();
    assertThat(plan.fencing()).isEqualTo(Fencing.NEEDS_STATEMENT);
    assertThat(plan.gaps())
        .singleElement()
        .satisfies(gap -> {
          assertThat(gap.rule().candidatesNeeded()).isEqualTo(2);
          assertThat(gap.intactStandbys()).containsExactly(Texts.node("b"));
        });
    assertThat(plan.seen()).contains(Texts.at("1:140"));
    assertThat(plan.held()).contains(Texts.at("1:100"));
    assertThat(plan.lacks()).contains(40L);
    assertThat(plan.seenMillisAgo()).contains(60_000L);
  }

  /** WAL that a lost standby had is known to have been written, too. */
  @Test
  void whatAnybodyHadCountsAsSeen() {
    cluster
        .sees("c", StandbyBuilder.aStandby().at("1:130").build())
        .silent("c", 60_000)
        .given(v -> v.sampled("1:120"));
    assertThat(plan("b").lacks()).contains(30L);
  }

  @Test
  void whereNobodyKnowsItIsSaid() {
    cluster.silent("c", 60_000).unheard("a");
    ForcedFailoverPreflight plan = plan("b");
    assertThat(plan.gaps()).isNotEmpty();
    assertThat(plan.lacks()).isEmpty();
    assertThat(plan.seen()).isEmpty();
  }

  @Test
  void whereItsAgentAnswersItIsAskedInsteadOfTheOperator() {
    cluster.silent("a", 0).silent("c", 60_000).given(v -> v.judged(Verdict.STORAGE_HUNG));
    assertThat(plan("b").fencing()).isEqualTo(Fencing.PROVABLE);
  }

  @Test
  void nobodysWordIsTakenWhereItIsSeenAlive() {
    cluster.silent("c", 60_000).given(v -> v.judged(Verdict.CUT_OFF).met());
    assertThat(plan("b").fencing()).isEqualTo(Fencing.SEEN_ALIVE);
    assertThat(plan("b").isPossible()).isFalse();
  }

  @Test
  void aHealthyPrimaryIsMovedByASwitchover() {
    cluster.silent("a", 0).given(v -> v.judged(Verdict.HEALTHY));
    assertThat(missing("b")).containsExactly(Check.PRIMARY_NOT_HEALTHY);
  }

  @Test
  void aNodeWithLessWalMayBeNamedIfItCanFetchTheRest() {
    cluster.sees("c", StandbyBuilder.aStandby().at("1:130").build());
    assertThat(missing("b")).isEmpty();

    cluster.sees("b", StandbyBuilder.aStandby().at("2*:110").lineage("1:90 2*").build());
    assertThat(missing("b")).containsExactly(Check.NODE_HOLDS_MOST);
    assertThat(missing("c")).isEmpty();
  }

  /** The stopped server may never start again. */
  @Test
  void aStoppedServerHoldsNothingAgainstOthers() {
    cluster
        .sees("c", StandbyBuilder.aStandby().at("1:130").build())
        .sees("c", new ObservedServer.Down(false));
    assertThat(missing("b")).isEmpty();
    assertThat(plan("b").losesNothing()).isFalse();
  }

  @Test
  void nodesThatCannotBe() {
    assertThat(missing("x")).contains(Check.NODE_KNOWN, Check.NODE_ANSWERS);
    cluster.silent("b", 60_000);
    assertThat(missing("b")).containsExactly(Check.NODE_ANSWERS);
    cluster.promotion("c", PromotionPriority.MUST_NOT);
    assertThat(missing("c")).containsExactly(Check.NODE_MAY_BE_PRIMARY);
  }

  /** The failover would otherwise wait for a fence that never comes. */
  @Test
  void anAgentWithoutItsDataDirectoryCannotConfirmTheStop() {
    cluster.silent("a", 0).silent("c", 60_000).sees("a", new ObservedServer.Absent());
    assertThat(plan("b").fencing()).isEqualTo(Fencing.NEEDS_STATEMENT);
  }

  @ParameterizedTest
  @CsvSource({"HEALTHY, true", "SUSPECTED, true", "STATE_LOST, false", "CRASHED, false"})
  void aFailedPrimaryMayBeNamedItself(Verdict verdict, boolean isDone) {
    cluster.given(v -> v.judged(verdict));
    assertThat(ForcedFailoverPreflight.isAlreadyPrimary(cluster.view(), Texts.node("a")))
        .isEqualTo(isDone);
  }

  /** Its host may have been restored from an older copy. */
  @Test
  void whatAStoppedServerLacksIsUnknown() {
    cluster
        .silent("c", 60_000)
        .sees("b", new ObservedServer.Down(false))
        .given(v -> v.sampled("1:140"));
    assertThat(plan("b").lacks()).isEmpty();
  }

  /** A new request replaces the earlier one, so it must repeat its statements. */
  @Test
  void theStatementsOfAFailoverUnderWayDoNotCount() {
    var accepted = Optional.of(new ForcedFailover.Accepted(1000, Optional.empty()));
    cluster
        .silent("c", 60_000)
        .apply(
            new ReplicatedCommand.BeginForcedFailover(
                new ForcedFailover(
                    new Epoch(2), Texts.node("a"), Texts.node("b"), true, accepted, "an operator"),
                new EpochCause(Texts.node("a"), Verdict.UNREACHABLE, List.of())));
    assertThat(plan("b").losesNothing()).isFalse();
    assertThat(plan("b").fencing()).isEqualTo(Fencing.NEEDS_STATEMENT);
  }
}
