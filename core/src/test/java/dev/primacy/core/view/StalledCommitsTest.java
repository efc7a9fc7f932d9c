package dev.primacy.core.view;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.given.Texts;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.StalledCommits.Absence;
import dev.primacy.core.view.StalledCommits.Missing;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class StalledCommitsTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private Optional<UnacknowledgedWal> wal = Optional.empty();

  // Which WAL position is watched.

  @Test
  void nothingWaitsWhileOneStandbyHasFlushedEverything() {
    flushed(200, 100, 200);
    hear(0);
    assertThat(wal).isEmpty();
  }

  @Test
  void aCommitWaitsFromTheFirstReportOfItsWal() {
    flushed(200, 100, 150);
    hear(0);
    flushed(300, 100, 199);
    hear(3_000);
    assertThat(wal).hasValue(waitingFor(200, 0));
  }

  /** Under load, a standby never has all WAL that the primary has flushed. */
  @Test
  void aStandbyThatKeepsUpLetsNobodyWaitHoweverMuchIsWritten() {
    for (int i = 1; i <= 20; i++) {
      flushed(1_000L * i, 0, 1_000L * i - 10);
      hear(1_000L * i);
    }
    assertThat(wal).hasValue(waitingFor(20_000, 20_000));
  }

  /** PostgreSQL releases no commit for a standby that still fetches older WAL. */
  @Test
  void aStandbyThatCatchesUpAcknowledgesNothing() {
    cluster.primary(p -> p.noWalsender(name("b")).catchingUp(name("c"), 100));
    hear(0);
    assertThat(wal).hasValue(waitingFor(100, 0));
  }

  @Test
  void nobodyWaitsWhereTheRuleAsksNobody() {
    ClusterBuilder async = aCluster(Policy.ASYNC).withPrimary("a").withStandby("b");
    async.primary(p -> p.noWalsender(async.grant("b").applicationName()));
    assertThat(
            UnacknowledgedWal.updateFromReport(
                Optional.empty(), primaryEpoch(async), primary(async), false, at(0)))
        .isEmpty();
  }

  // What is reported about a wait.

  @Test
  void aShortWaitIsNotWorthTelling() {
    flushed(200, 100, 100);
    assertThat(reported(1_999)).isEmpty();
    assertThat(reported(2_000)).isPresent();
  }

  @Test
  void saysWhichStandbysAreMissingAndWhy() {
    cluster.primary(
        p -> p.at("1:200").noWalsender(name("b")).walsender(name("c"), 100)); // its disk hangs
    assertThat(reported(4_000))
        .hasValue(
            new StalledCommits(
                Duration.ofSeconds(4),
                1,
                List.of(
                    new Missing(Texts.node("b"), Absence.NOT_CONNECTED),
                    new Missing(Texts.node("c"), Absence.NOT_FLUSHING)),
                Optional.empty()));
  }

  @Test
  void walThatDoesNotArriveOverAnOpenConnectionIsNoCatchingUp() {
    cluster.primary(p -> p.at("1:200").noWalsender(name("b")).catchingUp(name("c"), 100));
    StreamProgress progress = StreamProgress.unknown(at(-3_000));
    for (long millis = -3_000; millis <= 0; millis += 250) {
      AgentReport report = cluster.observationsByNode().report("c");
      progress = progress.withReport(report, new Lsn(200), cluster.state().policy(), at(millis));
    }
    StreamProgress stalled = progress;
    cluster.given(v -> v.progress("c", stalled));

    assertThat(reported(4_000).orElseThrow().missing())
        .contains(new Missing(Texts.node("c"), Absence.NOT_RECEIVING));
    assertThat(DisplayedNode.of(cluster.view(), Texts.node("c")).state())
        .isEqualTo(DisplayedNode.State.CONNECTING);
  }

  @Test
  void saysWhenThePolicyLetsCommitsGoOnWithoutStandbys() {
    ClusterBuilder pair = aCluster().withPrimary("a").withStandby("b");
    pair.primary(p -> p.noWalsender(pair.grant("b").applicationName()));
    ClusterView view = pair.given(v -> v.unacknowledged(100, 4_000).shortFor(4_000)).view();
    assertThat(StalledCommits.of(view).orElseThrow().untilAsyncFallback())
        .hasValue(Duration.ofSeconds(6));
  }

  @Test
  void saysNothingOfAPrimaryThatNobodyHears() {
    cluster.silent("a", 5_000);
    assertThat(reported(4_000)).isEmpty();
  }

  @Test
  void blamesNoStandbyWhileAStalledPrimaryIsWaitedFor() {
    cluster.policy(Policies.delayed(1, 10)).silent("a", 4_000);

    assertThat(reported(4_000)).isEmpty();
  }

  @Test
  void replayCountsOnlyWithRemoteApply() {
    cluster.primary(
        p -> p.at("1:200").replaying(name("b"), 200, 100).replaying(name("c"), 200, 150));
    hear(0);
    assertThat(wal).isEmpty();

    cluster.policy(Policies.remoteApply(1));
    hear(0);

    assertThat(wal).hasValue(waitingFor(200, 0));
    assertThat(reported(4_000).orElseThrow().missing())
        .extracting(Missing::absence)
        .containsExactly(Absence.NOT_REPLAYING, Absence.NOT_REPLAYING);
  }

  private Optional<StalledCommits> reported(long millis) {
    return StalledCommits.of(cluster.given(v -> v.unacknowledged(200, millis)).view());
  }

  private void flushed(long primary, long b, long c) {
    cluster.primary(p -> p.at("1:" + primary).walsender(name("b"), b).walsender(name("c"), c));
  }

  private void hear(long millis) {
    wal =
        UnacknowledgedWal.updateFromReport(
            wal,
            primaryEpoch(cluster),
            primary(cluster),
            cluster.state().policy().remoteApply(),
            at(millis));
  }

  private static UnacknowledgedWal waitingFor(long end, long sinceMillis) {
    return new UnacknowledgedWal(new Epoch(1), new Lsn(end), at(sinceMillis));
  }

  private String name(String node) {
    return cluster.grant(node).applicationName();
  }

  private static PrimaryEpoch primaryEpoch(ClusterBuilder of) {
    return of.state().primaryEpoch().orElseThrow();
  }

  private static ObservedServer.Primary primary(ClusterBuilder of) {
    return of.view().runningPrimary().orElseThrow();
  }

  private static MonoTime at(long millis) {
    return ViewBuilder.NOW.plus(Duration.ofMillis(millis));
  }
}
