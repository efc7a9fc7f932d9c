package dev.primacy.manager.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.DeadConnectionCut;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItems;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.agents.LastPoolerReports.Heard;
import dev.primacy.manager.control.ReplicatedClusters;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** A new recorder stands for a manager that has become the leader. */
final class PoolerIncidentRecorderTest {

  private static final String NAME = "PgBouncer on pg1";
  private static final PoolerStatus WORKING =
      PoolerStatus.newBuilder().setName(NAME).setClients(54).build();
  private static final long START_MILLIS = 1_800_000_000_000L;

  private final ClusterState state = ClusterBuilder.aCluster().withPrimary("a").state();
  private final ApplyingLog log = new ApplyingLog(state);
  private final ReplicatedClusters clusters = new ReplicatedClusters(log, TreeMap::new);
  private TrackedItems tracked = TrackedItems.NONE.with(TrackedItem.ofPooler(NAME, false));
  private DeadConnectionCut cut = DeadConnectionCut.getDefaultInstance();
  private List<PoolerStatus> connected = List.of();
  private List<Heard> heard = List.of();
  private long millis;
  private PoolerIncidentRecorder recorder = createRecorder();

  @Test
  void aPoolerThatIsLostWithTheLeaderIsRecordedByTheNextOneWithItsClients() {
    log.role = LogStatus.Role.FOLLOWER;
    report(WORKING, 3);
    staySilent(20);
    assertThat(log.entries).isZero();

    log.role = LogStatus.Role.LEADER;
    staySilent(10);
    recorder = createRecorder();
    staySilent(10);
    assertThat(describeRecent())
        .containsExactly(
            "40.0 s ago: PgBouncer on pg1 vanished with 54 clients; unless only its adapter was down, its clients hung or failed; no end seen");

    recorder = createRecorder();
    report(WORKING, 10);
    assertThat(describeRecent()).singleElement().asString().endsWith("that lasted 41.0 s");
    assertThat(log.entries).isEqualTo(2);
    assertThat(log.state().requests()).allMatch(PoolerIncidents::isIncident);

    PoolerIncidents incidents = PoolerIncidents.read(log.state(), state.id());
    assertThat(incidents.listAround(START_MILLIS + 13_000, START_MILLIS + 14_000)).hasSize(1);
    assertThat(incidents.listAround(START_MILLIS + 60_000, START_MILLIS + 61_000)).isEmpty();
    assertThat(incidents.describeRecent(START_MILLIS + 3_700_000)).isEmpty();
  }

  @Test
  void aPoolerThatHangsAndThenVanishesHasTwoIncidents() {
    report(WORKING.toBuilder().setProblem("it does not answer").build(), 21);
    staySilent(10);

    assertThat(describeRecent())
        .hasSize(2)
        .endsWith(
            "30.0 s ago: PgBouncer on pg1 had a problem with 54 clients: it does not answer; that lasted 20.0 s");
  }

  @Test
  void theRestartOfAnAdapterIsNoIncident() {
    report(WORKING, 1);
    staySilent(9);
    report(WORKING.toBuilder().setProblem("still starting").build(), 4);
    report(WORKING, 1);
    assertThat(log.entries).isZero();
  }

  @Test
  void aManagerThatHasStalledBlamesNoPooler() {
    report(WORKING, 1);
    millis += 60_000;
    staySilent(2);
    report(WORKING, 1);
    assertThat(log.entries).isZero();
  }

  @Test
  void aPoolerThatWasDrainedOrDismissedMayGo() {
    report(WORKING.toBuilder().setProblem("closed").setDrained(true).setClients(0).build(), 20);
    staySilent(20);
    report(WORKING, 1);
    tracked = TrackedItems.NONE;
    staySilent(20);
    assertThat(log.entries).isZero();
  }

  @Test
  void aCutIsRecordedOnceAlthoughEachReportRepeatsIt() {
    cutNow();
    report(WORKING, 5);
    recorder = createRecorder();
    report(WORKING, 5);

    assertThat(log.entries).isOne();
    assertThat(describeRecent())
        .containsExactly(
            "20.8 s ago: PgBouncer on pg1 hung for 10.8 s with 3 clients, until its adapter cut dead connections to the server");
  }

  @Test
  void aPoolerCannotFloodTheHistoryOfRequests() {
    cut = DeadConnectionCut.newBuilder().setAtMillis(START_MILLIS).setWaitedMillis(-1).build();
    report(WORKING, 1);
    cut = DeadConnectionCut.newBuilder().setAtMillis(Long.MAX_VALUE).build();
    report(WORKING, 1);
    assertThat(log.entries).as("cuts with impossible times").isZero();

    for (int i = 0; i < 2 * PoolerIncidentRecorder.MAX_INCIDENTS; i++) {
      cutNow();
      report(WORKING, 1);
    }
    assertThat(log.entries).isEqualTo(PoolerIncidentRecorder.MAX_INCIDENTS);

    millis += Duration.ofDays(1).toMillis();
    cutNow();
    report(WORKING, 1);
    assertThat(log.entries).isEqualTo(PoolerIncidentRecorder.MAX_INCIDENTS + 1);
  }

  private void cutNow() {
    cut =
        DeadConnectionCut.newBuilder()
            .setAtMillis(START_MILLIS + millis)
            .setClients(3)
            .setWaitedMillis(10_800)
            .build();
  }

  private PoolerIncidentRecorder createRecorder() {
    return new PoolerIncidentRecorder(
        log, clusters, _ -> new KnownPoolers(tracked, connected, heard));
  }

  private void report(PoolerStatus status, int seconds) {
    connected = List.of(status);
    runRounds(seconds, () -> heard = List.of(new Heard(status, cut, now())));
  }

  private void staySilent(int seconds) {
    connected = List.of();
    runRounds(seconds, () -> {});
  }

  private void runRounds(int seconds, Runnable adapter) {
    for (int i = 0; i < seconds; i++) {
      millis += 1000;
      adapter.run();
      recorder.runRound(now(), START_MILLIS + millis);
    }
  }

  private MonoTime now() {
    return new MonoTime(Duration.ofMillis(millis).toNanos());
  }

  private List<String> describeRecent() {
    return PoolerIncidents.read(log.state(), state.id()).describeRecent(START_MILLIS + millis);
  }
}
