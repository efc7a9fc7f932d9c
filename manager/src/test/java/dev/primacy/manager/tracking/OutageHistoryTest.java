package dev.primacy.manager.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.events.ObservedOutages;
import dev.primacy.core.events.OutageText;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.operation.PhaseTime.Phase;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.wal.Lineage;
import dev.primacy.manager.control.ReplicatedClusters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class OutageHistoryTest {
  private static final Outage BEGUN = Outage.begin(10_000, "no standby");
  private static final Outage ENDED = BEGUN.withEnd(30_200, Optional.of(Duration.ofMillis(20_200)));

  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  private ObservedOutages observed = ObservedOutages.NONE;

  private final ApplyingLog log = new ApplyingLog(cluster.state());
  private final OutageHistory history =
      new OutageHistory(log, new ReplicatedClusters(log, TreeMap::new), _ -> observed);

  @Test
  void aFollowerShowsWhatItHasSeenAndRecordsItOnceAsLeader() {
    log.role = LogStatus.Role.FOLLOWER;
    observed = new ObservedOutages(List.of(ENDED), true);
    history.runRound(40_000);
    assertThat(log.entries).isZero();
    assertThat(history.list(cluster.state())).containsExactly(ENDED);

    log.role = LogStatus.Role.LEADER;
    history.runRound(41_000);
    history.runRound(42_000);
    observed = ObservedOutages.NONE;

    assertThat(log.entries).isOne();
    assertThat(history.list(cluster.state())).containsExactly(ENDED);
    assertThat(log.state().find(cluster.state().id()))
        .as("no command became stale")
        .contains(cluster.state());
  }

  @Test
  void anOutageThatEndedWhileTheManagersWereDownHasAnUpperBound() {
    observed = new ObservedOutages(List.of(BEGUN), false);
    history.runRound(12_000);
    observed = ObservedOutages.NONE;
    history.runRound(50_000);
    assertThat(history.describeRecent(cluster.state(), Map.of(), 50_000))
        .containsExactly("40.0 s ago: no standby; no end seen yet");

    observed = new ObservedOutages(List.of(), true);
    history.runRound(51_000);
    assertThat(history.describeRecent(cluster.state(), Map.of(), 51_000))
        .containsExactly(
            "41.0 s ago: no standby; writes stopped for at most 41.0 s at the database");
  }

  @Test
  void anOutageWhoseStartNobodySawHasNoUpperBound() {
    Outage found = Outage.begin(10_000, "no standby" + OutageText.START_UNSEEN);
    observed = new ObservedOutages(List.of(found.withEnd(25_000, Optional.empty())), true);

    assertThat(history.describeRecent(cluster.state(), Map.of(), 26_000))
        .singleElement()
        .asString()
        .contains("about 15.0 s");
  }

  @Test
  void theRecentOutagesAreFewAndEndAfterAnHour() {
    observed =
        new ObservedOutages(
            LongStream.range(0, 5)
                .mapToObj(i ->
                    Outage.begin(i * 30_000, "fault " + i)
                        .withEnd(i * 30_000 + 20_200, ENDED.length()))
                .toList(),
            true);

    assertThat(history.describeRecent(cluster.state(), Map.of(), 164_000))
        .hasSize(4)
        .startsWith("44.0 s ago: fault 4; writes stopped for 20.2 s at the database")
        .endsWith("and 2 more in the last hour: primacy history " + cluster.state().id());
    assertThat(history.describeRecent(cluster.state(), Map.of(), 3_800_000)).isEmpty();
  }

  @Test
  void aFailoverThatNoManagerHasMeasuredLastedAtLeastAsLongAsItsPhases() {
    ClusterState state = failOver(200_000, 340_000, 166_000);

    assertThat(history.describeRecent(state, Map.of(), 344_000).getFirst())
        .startsWith("2 min 50 s ago: failover to b")
        .contains("writes stopped for at least 2 min 46 s at the database");
  }

  @Test
  void aNewLeaderThatHasSeenNoPhasesCountsFromTheBeginningOfTheFailover() {
    ClusterState state = failOver(200_000, 240_000, 0);

    assertThat(history.describeRecent(state, Map.of(), 250_000).getFirst())
        .contains("writes stopped for at least 40.0 s");
  }

  @Test
  void anOutageThatWasNoticedBeforeItsFailoverHasBothBounds() {
    ClusterState state = failOver(200_000, 205_000, 6_000);
    // A stalled manager has noticed the end late.
    Outage noticed = Outage.begin(150_000, "commits hung").withEnd(230_000, Optional.empty());
    observed = new ObservedOutages(List.of(noticed), true);

    assertThat(history.describeRecent(state, Map.of(), 250_000))
        .singleElement()
        .asString()
        .contains("writes stopped for 6.0 s to 55.0 s");
  }

  @Test
  void anOutageThatBeganInAPauseHasItsWholeLengthAndItsLoss() {
    ClusterState state = failOver(218_000, 221_000, 3436);
    long operation = state.history().getLast().id();
    var whole = new Outage(200_000, 221_000, Optional.of(Duration.ofSeconds(21)), "x", operation);
    observed = new ObservedOutages(List.of(whole), true);

    assertThat(history.describeRecent(state, Map.of(), 230_000))
        .containsExactly(
            "30.0 s ago: x; writes stopped for 21.0 s at the database; no acknowledged commit lost");
  }

  @Test
  void aPrimaryThatWasChosenAgainIsNoFailoverToItself() {
    assertThat(OutageText.describe(cluster.begin().state().history().getLast()))
        .as("this may be recorded, and the choice is still open")
        .isEqualTo("a crashed");
    cluster.choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:110", "b", 1);

    assertThat(OutageText.describe(cluster.state().history().getLast()))
        .isEqualTo("a crashed, and became primary again");
  }

  /** Returns the state after a failover. A first commit at 0 ms stands for missing phases. */
  private ClusterState failOver(long begunAt, long confirmedAt, long firstCommit) {
    ClusterState before = cluster.state();
    OperationRecord chosen =
        cluster.begin().choosePromotion("b", "1:110", "", 0).state().history().getLast();
    List<PhaseTime> phases =
        firstCommit == 0 ? List.of() : List.of(new PhaseTime(Phase.FIRST_COMMIT, firstCommit));
    ClusterState state =
        apply(before, new ReplicatedCommand.BeginEpoch(chosen.epoch(), chosen.cause()), begunAt);
    state =
        apply(
            state,
            new ReplicatedCommand.Choose(chosen.epoch(), chosen.choice().orElseThrow()),
            begunAt);
    Lineage lineage = state.primaryEpochs().getLast().writtenLineage();
    return apply(
        state, new ReplicatedCommand.Confirm(chosen.epoch(), lineage, phases), confirmedAt);
  }

  private static ClusterState apply(ClusterState state, ReplicatedCommand command, long atMillis) {
    return state.apply(command, state.revision(), state.revision() + 1, atMillis);
  }

  @Test
  void thePreparationOfASlowSwitchoverIsNoOutage() {
    var request =
        new Switchover(
            new NodeId("a"), new NodeId("b"), "ada", OptionalLong.empty(), true, Optional.empty());
    var operation =
        OperationRecord.forSwitchover(7, new Epoch(2), request, 10_000)
            .confirm(200_000, List.of(new PhaseTime(Phase.FIRST_COMMIT, 82_123)));

    var outage =
        OutageBounds.toMessage(
            OutageBounds.deriveOutage(operation, List.of(operation)), List.of(operation));

    assertThat(OutageBounds.formatLength(outage)).isEqualTo("at least 1 min 22 s");
    assertThat(outage.getBeganAtMillis()).isEqualTo(200_000 - 82_123);
  }
}
