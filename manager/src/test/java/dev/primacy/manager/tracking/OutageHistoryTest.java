package dev.primacy.manager.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.events.ObservedOutages;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.operation.Outage;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.control.ReplicatedClusters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class OutageHistoryTest {
  private static final Outage BEGUN = Outage.begin(10_000, "no standby");
  private static final Outage ENDED = BEGUN.withEnd(30_200, Optional.of(Duration.ofMillis(20_200)));

  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b");
  private AllClusters committed = FakeLog.only(cluster.state());
  private int entries;
  private LogStatus.Role role = LogStatus.Role.LEADER;
  private ObservedOutages observed = ObservedOutages.NONE;

  private final FakeLog log =
      new FakeLog() {
        @Override
        public CompletionStage<SubmissionResult<AllClusters.Outcome>> submit(
            Entry entry, long term) {
          AllClusters.Applied applied = committed.apply(entry, ++entries);
          committed = applied.states();
          return CompletableFuture.completedStage(
              new SubmissionResult.Applied<>(entries, term, applied.outcome()));
        }

        @Override
        public Published<AllClusters> published() {
          return new Published<>(committed, 0, 0);
        }

        @Override
        public LogStatus status() {
          return new LogStatus(role, 1, Optional.empty(), 1, 1, List.of(), -1, true);
        }
      };
  private final OutageHistory history =
      new OutageHistory(log, new ReplicatedClusters(log, TreeMap::new), _ -> observed);

  @Test
  void aFollowerShowsWhatItHasSeenAndRecordsItOnceAsLeader() {
    role = LogStatus.Role.FOLLOWER;
    observed = new ObservedOutages(List.of(ENDED), true);
    history.runRound(40_000);
    assertThat(entries).isZero();
    assertThat(history.list(cluster.state())).containsExactly(ENDED);

    role = LogStatus.Role.LEADER;
    history.runRound(41_000);
    history.runRound(42_000);
    observed = ObservedOutages.NONE;

    assertThat(entries).isOne();
    assertThat(history.list(cluster.state())).containsExactly(ENDED);
    assertThat(committed.find(cluster.state().id()))
        .as("no command became stale")
        .contains(cluster.state());
  }

  @Test
  void anOutageThatEndedWhileTheManagersWereDownHasNoLength() {
    observed = new ObservedOutages(List.of(BEGUN), false);
    history.runRound(12_000);
    observed = ObservedOutages.NONE;
    history.runRound(50_000);
    assertThat(history.describeRecent(cluster.state(), Map.of(), 50_000))
        .containsExactly("40.0 s ago: no standby; no end seen yet");

    observed = new ObservedOutages(List.of(), true);
    history.runRound(51_000);
    assertThat(history.describeRecent(cluster.state(), Map.of(), 51_000))
        .containsExactly("41.0 s ago: no standby; writes stopped for an unknown time");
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
        .startsWith("44.0 s ago: fault 4; writes stopped for 20.2 s")
        .endsWith("and 2 more in the last hour: primacy history " + cluster.state().id());
    assertThat(history.describeRecent(cluster.state(), Map.of(), 3_800_000)).isEmpty();
  }
}
