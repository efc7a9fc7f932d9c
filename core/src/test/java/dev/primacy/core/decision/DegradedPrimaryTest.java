package dev.primacy.core.decision;

import static dev.primacy.core.config.ConfigurationKeys.FAILOVER_WHEN_DEGRADED;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.DegradedPrimary.Obstacle;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The simulator's {@code DegradedHostTest} has the cases in which other nodes are slow too. */
final class DegradedPrimaryTest {
  private final ClusterBuilder cluster =
      aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .facts("a", f -> f.volume(900, 30))
          .facts("b", f -> f.volume(1, 30))
          .facts("c", f -> f.volume(1, 30));

  private Optional<Obstacle> findObstacle() {
    return DegradedPrimary.find(cluster.view()).orElseThrow().findObstacle();
  }

  @Test
  void beginsASwitchoverWithTheMeasurements() {
    cluster.apply(((Decision.Commit) Failover.decide(cluster.view())).command());
    assertThat(cluster.state().history().getLast().isSwitchoverForFault()).isTrue();
    assertThat(cluster.state().history().getLast().cause().evidence())
        .map(seen -> seen.observer() + ": " + seen.detail())
        .containsExactly(
            "agent a: a write to the volume for data (/pg) takes 900 ms (usually 1.0 ms) at 5 IOPS and 0 B/s, for 24.0 s",
            "agent a: a commit takes 900 ms",
            "agent b: a write to the volume for data (/pg) takes 1.0 ms (usually 1.0 ms)",
            "agent c: a write to the volume for data (/pg) takes 1.0 ms (usually 1.0 ms)");
  }

  @ParameterizedTest
  @CsvSource({"900, 18, TOO_EARLY", "60, 30, HARMLESS"})
  void waitsForADegradationThatLastsAndHurts(long millis, int seconds, Obstacle expected) {
    cluster.facts("a", f -> f.volume(millis, seconds));
    assertThat(findObstacle()).contains(expected);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKeySwitchesEveryMoveOff(boolean refusesLogins) {
    if (refusesLogins) {
      refuseLogins("a", "could not fork");
    }
    assertThat(Failover.decide(cluster.view())).isInstanceOf(Decision.Commit.class);
    Policy p = Policy.QUORUM;
    cluster.policy(
        new Policy(
            1,
            p.synchronousFallback(),
            p.loss(),
            p.times(),
            p.lease(),
            p.budget(),
            p.isolationLimit(),
            KeyValues.DEFAULTS.with(FAILOVER_WHEN_DEGRADED, false)));
    assertThat(findObstacle()).contains(Obstacle.SWITCHED_OFF);
    assertThat(Failover.decide(cluster.view())).isInstanceOf(Decision.Hold.class);

    cluster.hungVolume("a").given(v -> v.judged(Verdict.STORAGE_HUNG));
    assertThat(findObstacle()).as("a primary without its WAL volume has failed").isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"599, ALREADY_MOVED", "600,"})
  void noSecondMoveFollowsWithinTenMinutesWhateverTheError(int seconds, Obstacle expected) {
    refuseLogins("a", "10.0.0.11:5432 does not answer");
    moveToB();
    cluster.grantSyncStandby("a").sees("a", aStandby().at("2:200").lineage("1:100 2").build());
    cluster.facts(
        "a", f -> f.condition(HostCondition.UNKNOWN.withClientProbe(ClientProbeResult.SUCCEEDED)));
    cluster.pendingRule(1, "a c").activate();
    refuseLogins("b", "10.0.0.12:5432 does not answer");
    cluster.given(v -> v.operationMillis(seconds * 1000L));

    assertThat(findObstacle()).isEqualTo(Optional.ofNullable(expected));
  }

  @ParameterizedTest
  @CsvSource({"10, true", "1499, true", "1500, false"})
  void aFaultOfLoginsThatHasFollowedTwoMovesGetsNoThirdFor25Hours(int minutes, boolean waits) {
    refuseLogins("a", "no answer");
    moveToB();
    cluster.grantSyncStandby("a").sees("a", aStandby().at("2:200").lineage("1:100 2").build());
    cluster.pendingRule(1, "a c").activate();
    refuseLogins("b", "no answer");
    cluster.given(v -> v.operationMillis(600_000));
    cluster.apply(((Decision.Commit) Failover.decide(cluster.view())).command());
    cluster
        .apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()))
        .apply(new ReplicatedCommand.BeginSwitchoverEpoch(new NodeId("a"), Optional.empty()))
        .candidate("a", "2:200")
        .candidate("c", "2:200")
        .choosePromotion("a", "2:200", "c", 1)
        .confirm("1:100 2:200 3");

    cluster.given(v -> v.judged(Verdict.HEALTHY).operationMillis(minutes * 60_000L));
    assertThat(Failover.decide(cluster.view()) instanceof Decision.Hold)
        .as("a calm moment does not end the wait")
        .isEqualTo(waits);
    refuseLogins("a", "no answer");
    assertThat(findObstacle().equals(Optional.of(Obstacle.ALREADY_MOVED))).isEqualTo(waits);

    cluster.apply(new ReplicatedCommand.ResumeFailovers());
    assertThat(findObstacle()).isNotEqualTo(Optional.of(Obstacle.ALREADY_MOVED));
  }

  @Test
  void aFaultSupersedesThePreparationOfAnOperatorsSwitchover() {
    cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(new NodeId("a"), new NodeId("b"), "an operator")));

    cluster.apply(((Decision.Commit) Failover.decide(cluster.view())).command());

    assertThat(cluster.state().history().getLast().isSwitchoverForFault()).isTrue();
  }

  @Test
  void aPrimaryThatCannotWriteItsWalIsReplacedByAFailover() {
    cluster.hungVolume("a").given(v -> v.judged(Verdict.STORAGE_HUNG));

    assertThat(((Decision.Commit) Failover.decide(cluster.view())).command())
        .isInstanceOf(ReplicatedCommand.BeginEpoch.class);
  }

  private void refuseLogins(String primary, String error) {
    var refused =
        new ClientProbeResult(ClientProbeResult.State.HOST_FAULT, error, Duration.ofMinutes(1));
    for (String name : List.of("a", "b", "c")) {
      ClientProbeResult result = name.equals(primary) ? refused : ClientProbeResult.SUCCEEDED;
      cluster.facts(name, f -> f.condition(HostCondition.UNKNOWN.withClientProbe(result)));
    }
    var seen = new Observation("agent " + primary, Observation.Seen.LOGIN_FAILED, 0, "", error);
    cluster.given(v -> v.judged(Verdict.REFUSES_CLIENTS, seen));
  }

  private void moveToB() {
    cluster.apply(((Decision.Commit) Failover.decide(cluster.view())).command());
    cluster
        .apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()))
        .apply(new ReplicatedCommand.BeginSwitchoverEpoch(new NodeId("b"), Optional.empty()))
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "c", 1)
        .confirm("1:100 2");
  }

  @Test
  void dropsNoSlot() {
    cluster.facts("a", f -> f.failoverSlots("cdc"));
    assertThat(findObstacle()).contains(Obstacle.WOULD_LOSE_DATA);
    cluster.facts("c", f -> f.failoverSlots("cdc"));
    assertThat(findObstacle()).isEmpty();
  }

  @Test
  void dropsNothingThatTheAgentWarnsOf() {
    cluster.facts(
        "a",
        f ->
            f.condition(
                    new HostCondition(
                        List.of(),
                        List.of(),
                        List.of(),
                        false,
                        NodeSpeed.UNKNOWN,
                        List.of("the slot old"),
                        ClientProbeResult.SUCCEEDED,
                        List.of()))
                .volume(900, 30));
    assertThat(findObstacle()).contains(Obstacle.WOULD_LOSE_DATA);
  }

  @ParameterizedTest
  @CsvSource({"256,", "257, NO_BETTER_SUCCESSOR"})
  void promotesNoStandbyThatWouldReplayForLong(long megabytes, Obstacle expected) {
    for (String node : List.of("b", "c")) {
      cluster.sees(
          node,
          aStandby()
              .streamingFrom(ClusterBuilder.address("a"), cluster.grant(node).applicationName())
              .at("1:" + (100 + (megabytes << 20)))
              .replayed(100)
              .build());
    }
    assertThat(findObstacle()).isEqualTo(Optional.ofNullable(expected));
  }

  @Test
  void promotesNoUnfitStandby() {
    List.of("b", "c")
        .forEach(n -> cluster.facts(n, f -> f.defects("collation_mismatch=shop").volume(1, 30)));
    assertThat(findObstacle()).contains(Obstacle.NO_BETTER_SUCCESSOR);
  }

  @Test
  void timeAloneDoesNotAllowASecondMoveIfTheSuccessorBecameDegraded() {
    moveToB();
    cluster.given(v -> v.judged(Verdict.HEALTHY).operationMillis(3_600_000));
    assertThat(Failover.decide(cluster.view()))
        .isEqualTo(new Decision.Commit(new ReplicatedCommand.ResumeFailovers()));

    cluster.facts("b", f -> f.volume(900, 30));
    assertThat(Failover.decide(cluster.view())).isInstanceOf(Decision.Hold.class);
    assertThat(findObstacle()).contains(Obstacle.ALREADY_MOVED);

    cluster.apply(new ReplicatedCommand.ResumeFailovers());
    assertThat(findObstacle()).isNotEqualTo(Optional.of(Obstacle.ALREADY_MOVED));
  }

  @Test
  void needsACopyOfEachPhysicalSlot() {
    List<String> slots = List.of(HostCondition.describePhysicalSlot("barman"));
    var condition =
        new HostCondition(
            List.of(),
            List.of(),
            List.of(),
            false,
            NodeSpeed.UNKNOWN,
            slots,
            ClientProbeResult.SUCCEEDED,
            List.of());
    cluster.facts("a", f -> f.condition(condition).volume(900, 30));
    assertThat(findObstacle()).contains(Obstacle.WOULD_LOSE_DATA);

    cluster.facts("c", f -> f.failoverSlots("barman"));
    assertThat(findObstacle()).isEmpty();
  }

  @Test
  void leavesNoHoleInTheArchive() {
    List.of("b", "c")
        .forEach(n -> cluster.facts(n, f -> f.defects("archive_at_risk").volume(1, 30)));

    assertThat(findObstacle()).contains(Obstacle.WOULD_LOSE_DATA);
  }

  @Test
  void anOperatorCanLeaveAPrimaryThatTheManagersKeep() {
    cluster.facts("a", f -> f.failoverSlots("cdc"));

    assertThat(ForcedFailoverPreflight.of(cluster.view(), new NodeId("b")).isPossible()).isTrue();
  }

  @Test
  void eachRefusalGivesItsTrueReason() {
    cluster.hungVolume("b").given(v -> v.judged(Verdict.STORAGE_HUNG));

    assertThat(ForcedFailoverPreflight.of(cluster.view(), new NodeId("b")).findings())
        .filteredOn(f -> !f.passed())
        .singleElement()
        .asString()
        .contains("on b, the data volume (/pg) hangs");
    assertThat(SwitchoverPreflight.check(cluster.view(), new NodeId("c")))
        .filteredOn(f -> !f.passed())
        .first()
        .asString()
        .containsPattern("primacy failover .* --to c");
  }
}
