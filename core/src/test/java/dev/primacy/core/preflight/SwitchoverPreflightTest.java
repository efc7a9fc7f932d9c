package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.preflight.SwitchoverPreflight.Check;
import dev.primacy.core.report.ObservedServer;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SwitchoverPreflightTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  private List<Check> missing(String target) {
    return SwitchoverPreflight.check(cluster.view(), Texts.node(target)).stream()
        .filter(f -> !f.passed())
        .map(SwitchoverPreflight.Finding::check)
        .toList();
  }

  @Test
  void nothingStandsInTheWayOfAHealthyCluster() {
    assertThat(missing("b")).isEmpty();
    assertThat(SwitchoverPreflight.check(cluster.view(), Texts.node("b")))
        .extracting(SwitchoverPreflight.Finding::check)
        .containsExactlyElementsOf(
            EnumSet.complementOf(
                EnumSet.of(
                    Check.TARGET_HAS_SLOTS,
                    Check.POOLERS_CAN_PAUSE,
                    Check.TARGET_FIT,
                    Check.OLD_PRIMARY_RESTARTS)));
  }

  @Test
  void somethingElseIsUnderWay() {
    cluster.begin();
    assertThat(missing("b")).contains(Check.NOTHING_ELSE_UNDER_WAY);
  }

  @Test
  void thePrimaryIsNotHealthy() {
    cluster.sees("a", new ObservedServer.Down(false));
    assertThat(missing("b")).containsExactly(Check.PRIMARY_HEALTHY);
  }

  @Test
  void aRestartOfThePrimaryNeedsEnoughStandbys() {
    cluster.sees("b", new ObservedServer.Down(false));
    assertThat(missing("a")).isEmpty();
    cluster.sees("c", new ObservedServer.Down(false));
    assertThat(missing("a")).containsExactly(Check.TARGET_STREAMS);
  }

  @Test
  void aRestartDoesNotCountOnADelayedStandby() {
    cluster.sees("b", new ObservedServer.Down(false));
    cluster.sees("c", aStandby().delayed().streamingFrom("a:1", "c_3").build());
    assertThat(missing("a")).containsExactly(Check.TARGET_STREAMS);
  }

  @Test
  void anUnknownNodeIsNoTarget() {
    assertThat(missing("x")).containsExactly(Check.TARGET_KNOWN);
  }

  @Test
  void anOperatorForbadeIt() {
    cluster.promotion("b", PromotionPriority.MUST_NOT);
    assertThat(missing("b")).containsExactly(Check.TARGET_MAY_BE_PRIMARY);
    assertThat(missing("c")).isEmpty();
  }

  @Test
  void itDoesNotStream() {
    cluster.primary(p -> p.noWalsender(cluster.grant("b").applicationName()));
    assertThat(missing("b")).contains(Check.TARGET_STREAMS);
  }

  @Test
  void itIsNoStandbyAnyMore() {
    cluster.sees("b", new ObservedServer.Down(false));
    assertThat(missing("b")).containsExactly(Check.TARGET_STREAMS);
  }

  @Test
  void itIsNotInTheRule() {
    cluster.withNode("d", StandbyBuilder.aStandby().build()).grantSyncStandby("d");
    cluster.primary(p -> p.walsender(cluster.grant("d").applicationName(), 100));
    assertThat(missing("d")).containsExactly(Check.TARGET_IS_SYNC_STANDBY);
  }

  /** After the switchover, its first commit would wait for a standby that cannot come. */
  @Test
  void anotherNodeCannotConnectToIt() {
    cluster.given(v -> v.asked("b", "a", Answer.ANSWERED).asked("b", "c", Answer.REJECTED));
    assertThat(missing("b")).isEmpty();
    cluster.given(v -> v.asked("b", "c", Answer.TIMED_OUT));
    assertThat(missing("b")).containsExactly(Check.TARGET_REACHED);
    assertThat(obstacle()).contains(OperationProblem.of(OperationProblem.Kind.TARGET_NOT_REACHED));
  }

  @Test
  void itHasTooMuchToReplay() {
    long behind = 100 + cluster.view().times().caughtUpBytes();
    cluster.primary(p -> p.at("1:" + Long.toString(behind + 1)));
    assertThat(missing("b")).containsExactly(Check.TARGET_CAUGHT_UP);
  }

  @Test
  void underHeavyWritesItMayLackTheWalOfTheLastSecond() {
    cluster.primary(p -> p.at("1:9000100")).given(v -> v.inFlight(22_000_000));
    assertThat(missing("b")).isEmpty();
    cluster.given(v -> v.inFlight(8_999_999));
    assertThat(missing("b")).containsExactly(Check.TARGET_CAUGHT_UP);
  }

  /** The log holds a code with its values. Sentences are made where operators read them. */
  @Test
  void theLogRecordsTheFirstObstacleWithItsValues() {
    assertThat(obstacle()).isEmpty();
    long most = cluster.view().times().caughtUpBytes();
    cluster.primary(p -> p.at("1:" + (101 + most)));
    assertThat(obstacle()).contains(OperationProblem.forLaggingTarget(1 + most));
    cluster.sees("a", new ObservedServer.Down(false));
    Verdict verdict = cluster.view().judgement().verdict();
    assertThat(obstacle()).contains(OperationProblem.forUnhealthyPrimary(verdict));
  }

  private Optional<OperationProblem> obstacle() {
    return SwitchoverPreflight.findFirstProblem(cluster.view(), Texts.node("b"));
  }

  @Test
  void theRuleIsBeingChanged() {
    cluster.pendingRule(1, "b");
    assertThat(missing("b")).containsExactly(Check.RULE_SETTLED);
  }
}
