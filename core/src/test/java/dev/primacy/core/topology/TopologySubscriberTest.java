package dev.primacy.core.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.topology.ClusterTopology.Member;
import dev.primacy.core.topology.ClusterTopology.Phase;
import dev.primacy.core.topology.ClusterTopology.Point;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TopologySubscriberTest {

  private static final ClusterId A = new ClusterId("a");
  private static final ClusterId B = new ClusterId("b");

  private PublishedTopologies published = PublishedTopologies.NONE;
  private TopologySubscriber feed = newcomer(Optional.empty());

  @ParameterizedTest(name = "seen {0}:{1}, known {2}:{3}: sent {4}")
  @CsvSource({
    "1, 10, 1, 9,  false",
    "1, 10, 1, 10, true",
    "1, 10, 1, 11, true",
    "2, 10, 1, 99, false",
    "2, 10, 3, 10, true",
    // A new group of managers counts revisions from the start, so the epoch is compared first.
    "2, 10, 3, 1,  true"
  })
  void whoComesBackIsNeverSentWhatIsOlder(
      long seenEpoch, long seenRevision, long epoch, long revision, boolean sent) {
    SortedMap<ClusterId, Point> seen = new TreeMap<>();
    seen.put(A, new Point(new Epoch(seenEpoch), seenRevision));
    publish(topology(A, epoch, revision));
    feed = TopologySubscriber.of(Optional.empty(), seen, published);
    assertThat(feed.ahead()).hasSize(sent ? 0 : 1);
    assertThat(take()).hasSize(sent ? 1 : 0);

    publish(topology(A, 4, 100));
    assertThat(take()).containsExactly(topology(A, 4, 100));
    assertThat(feed.ahead()).isEmpty();
  }

  @Test
  void beginsWithAllThatIsWantedInOrder() {
    publish(topology(B, 1, 7), topology(A, 2, 9));
    assertThat(take()).containsExactly(topology(A, 2, 9), topology(B, 1, 7));
    feed = newcomer(Optional.of(B));
    assertThat(take()).containsExactly(topology(B, 1, 7));
    feed = newcomer(Optional.of(new ClusterId("c")));
    assertThat(take()).isEmpty();
  }

  @Test
  void isSentAClusterThatWasCreatedLater() {
    send(topology(A, 1, 5));
    publish(topology(A, 1, 5), topology(B, 1, 8));
    assertThat(take()).containsExactly(topology(B, 1, 8));
  }

  @Test
  void isSentTheNewestAndNothingOnTheWay() {
    send(topology(A, 1, 5));
    publish(topology(A, 1, 6));
    publish(topology(A, 3, 9));
    assertThat(take()).containsExactly(topology(A, 3, 9));
    assertThat(take()).isEmpty();
  }

  @Test
  void neverGoesBackToWhatThisManagerSaidBefore() {
    send(topology(A, 2, 9));
    publish(topology(A, 1, 12));
    assertThat(take()).isEmpty();
    publish(topology(A, 2, 8));
    assertThat(take()).isEmpty();
  }

  @Test
  void aChangeOfTheLagDiffersFromOtherChanges() {
    ClusterTopology before = reading(topology(A, 1, 5), true, 10);
    ClusterTopology moreLag = reading(topology(A, 1, 5), true, 99);
    assertThat(before.equalsIgnoringLag(moreLag)).isTrue();
    assertThat(before.equalsIgnoringLag(reading(topology(A, 1, 5), false, 10))).isFalse();
    send(before);
    publish(moreLag);
    assertThat(take()).containsExactly(moreLag);
  }

  /** All clusters change faster than the subscriber reads. */
  @Test
  void aSlowSubscriberGetsEveryClusterInTurnAndTheNewestInTheEnd() {
    int parts = 5;
    int clusters = parts * TopologySubscriber.CLUSTERS_PER_PART;
    SortedMap<ClusterId, Long> revisions = new TreeMap<>();
    for (int revision = 1; revision <= parts; revision++) {
      for (int i = 0; i < clusters; i++) {
        publish(topology(new ClusterId("c" + i), 1, revision));
      }
      List<ClusterTopology> part = take();
      assertThat(part).hasSize(TopologySubscriber.CLUSTERS_PER_PART);
      part.forEach(sent -> revisions.put(sent.cluster(), sent.revision()));
    }
    assertThat(revisions).hasSize(clusters);

    for (int part = 0; part < parts; part++) {
      assertThat(feed.isUpToDate(published)).isFalse();
      take().forEach(sent -> revisions.put(sent.cluster(), sent.revision()));
    }
    assertThat(feed.isUpToDate(published)).isTrue();
    assertThat(revisions.values()).containsOnly((long) parts);
  }

  /** A subscriber moves between managers, each of which is behind the log by another amount. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void whoeverItAsksNothingOlderEverFollows(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<ClusterTopology> log = log(random);
    SortedMap<ClusterId, Point> seen = new TreeMap<>();
    for (int hop = 0; hop < 50; hop++) {
      published = PublishedTopologies.NONE;
      feed = TopologySubscriber.of(Optional.empty(), seen, published);
      int applied = random.nextInt(log.size());
      for (; applied < log.size() && random.nextInt(8) > 0; applied++) {
        ClusterTopology known = log.get(applied);
        publish(known);
        for (ClusterTopology sent : take()) {
          Point before = seen.put(A, sent.point());
          assertThat(before == null || !sent.point().isBefore(before)).isTrue();
          assertThat(sent).isEqualTo(known);
        }
      }
    }
    assertThat(seen)
        .hasEntrySatisfying(A, point -> assertThat(point.revision()).isGreaterThan(log.size() / 2));
  }

  @Test
  void aPrimaryHasAnEpochAndAnEpochAPrimary() {
    ClusterTopology good = topology(A, 1, 5);
    assertThatThrownBy(() -> changed(good, Epoch.NONE, good.begun()))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> changed(good, new Epoch(2), new Epoch(1)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private static ClusterTopology changed(ClusterTopology t, Epoch epoch, Epoch begun) {
    return new ClusterTopology(
        t.cluster(), epoch, begun, t.revision(), t.phase(), t.primary(), t.nodes());
  }

  private static List<ClusterTopology> log(SplittableRandom random) {
    List<ClusterTopology> log = new ArrayList<>();
    long epoch = 1;
    for (int revision = 1; revision <= 100; revision++) {
      epoch += random.nextInt(10) == 0 ? 1 : 0;
      log.add(topology(A, epoch, revision));
    }
    return log;
  }

  private static TopologySubscriber newcomer(Optional<ClusterId> only) {
    return TopologySubscriber.of(only, new TreeMap<>(), PublishedTopologies.NONE);
  }

  private void publish(ClusterTopology... topologies) {
    published = published.with(List.of(topologies));
  }

  private void send(ClusterTopology topology) {
    publish(topology);
    assertThat(take()).containsExactly(topology);
  }

  private List<ClusterTopology> take() {
    TopologySubscriber.UpdatePart part = feed.takeNextUpdatePart(published);
    feed = part.after();
    return part.topologies();
  }

  private static ClusterTopology topology(ClusterId cluster, long epoch, long revision) {
    return new ClusterTopology(
        cluster,
        new Epoch(epoch),
        new Epoch(epoch),
        revision,
        Phase.STEADY,
        Optional.of(
            new ClusterTopology.Primary(new NodeId("n1"), "n1.example:5432", true, List.of())),
        List.of());
  }

  private static ClusterTopology reading(ClusterTopology t, boolean readable, long lag) {
    Member member =
        new Member(
            new NodeId("n2"),
            "n2.example:5432",
            ClusterTopology.Role.STANDBY,
            readable,
            OptionalLong.of(lag),
            "");
    return new ClusterTopology(
        t.cluster(), t.epoch(), t.begun(), t.revision(), t.phase(), t.primary(), List.of(member));
  }
}
