package dev.primacy.core.availability;

import static dev.primacy.core.availability.Availability.AVAILABLE;
import static dev.primacy.core.availability.Availability.NOT_EXPECTED;
import static dev.primacy.core.availability.Availability.UNAVAILABLE;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.ViewBuilder.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.report.ObservedServer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

/** Tests the cases that the simulator's {@code AvailabilityTest} lacks. */
final class AvailabilityMeterTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private boolean isLeader = true;

  @Test
  void anIdleClusterIsAvailable() {
    assertThat(measure(20, _ -> {})).isEqualTo("20 available, 0 unavailable");
  }

  @Test
  void aHungCommitCountsFromItsBeginningWithoutAnyVerdict() {
    assertThat(
            measure(
                20,
                at ->
                    cluster.primary(p -> p.commitWaits(at > 5000 && at < 13_000 ? at - 5000 : 0))))
        .isEqualTo("12 available, 8 unavailable");
  }

  @Test
  void slowCommitsAreNoOutage() {
    assertThat(measure(20, at -> cluster.primary(p -> p.commitWaits(at % 1000))))
        .isEqualTo("20 available, 0 unavailable");
  }

  @Test
  void aManagerThatHearsNoAgentCannotTell() {
    cluster.silent("a", 9000).silent("b", 9000).silent("c", 9000).begin();
    assertThat(measure(20, _ -> {})).isEqualTo("0 available, 0 unavailable");
  }

  @Test
  void aNewLeaderCountsNoPartOfAnOutageThatItsPredecessorMayHaveCounted() {
    assertThat(
            measure(
                20,
                at -> {
                  isLeader = at > 10_000;
                  cluster.primary(p -> p.commitWaits(at > 5000 && at < 13_000 ? at - 5000 : 0));
                }))
        .isEqualTo("7 available, 3 unavailable");
  }

  @Test
  void inAPauseTheOperatorMayPromoteAnotherNode() {
    cluster
        .paused()
        .sees("a", new ObservedServer.Down(false))
        .given(v ->
            v.judged(
                Verdict.CRASHED, new Observation("agent a", Observation.Seen.EXIT_REPORTED, 0)));
    assertThat(judge(cluster)).contains(UNAVAILABLE);
    assertThat(judge(cluster.sees("b", aPrimary().build()))).contains(AVAILABLE);
  }

  @Test
  void anObservedClusterIsUnavailableOnlyIfThatIsCertain() {
    cluster.apply(new ReplicatedCommand.Release(Optional.empty()));
    assertThat(judge(cluster)).contains(AVAILABLE);
    assertThat(judge(cluster.sees("a", aPrimary().standbyNames("b").build())))
        .contains(UNAVAILABLE);
    assertThat(judge(cluster.sees("a", new ObservedServer.Down(false))))
        .as("the standbys still stream")
        .isEmpty();
    assertThat(judge(cluster.sees("b", aStandby().build()).sees("c", aStandby().build())))
        .contains(UNAVAILABLE);
  }

  @Test
  void nobodyExpectsCommitsOfANewClusterOrAStandbyCluster() {
    assertThat(judge(aCluster())).contains(NOT_EXPECTED);
    assertThat(judge(aStandbyCluster())).contains(NOT_EXPECTED);
  }

  private static Optional<Availability> judge(ClusterBuilder given) {
    return AvailabilitySample.of(given.view()).map(AvailabilitySample::kind);
  }

  /** The builder's clock stands still, so each sample is moved to its time. */
  private String measure(int seconds, LongConsumer changeAtMillis) {
    Map<Availability, Duration> counted = new EnumMap<>(Availability.class);
    AvailabilityMeter meter =
        new AvailabilityMeter((kind, time) -> counted.merge(kind, time, Duration::plus), NOW);
    for (long at = 0; at <= seconds * 1000L; at += 100) {
      changeAtMillis.accept(at);
      Duration passed = Duration.ofMillis(at);
      meter.observe(
          AvailabilitySample.of(cluster.view())
              .map(s -> new AvailabilitySample(s.kind(), s.at().plus(passed))),
          isLeader,
          NOW.plus(passed));
    }
    return "%d available, %d unavailable"
        .formatted(
            round(counted.getOrDefault(AVAILABLE, Duration.ZERO)),
            round(counted.getOrDefault(UNAVAILABLE, Duration.ZERO)));
  }

  private static long round(Duration time) {
    return time.plusMillis(500).toSeconds();
  }
}
