package dev.primacy.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopologyCacheTest {

  private final AtomicLong nanos = new AtomicLong();
  private final TopologyCache cache = new TopologyCache(nanos::get);
  private final List<Topology> heard = new ArrayList<>();

  private static Topology topology(String cluster, long epoch, long revision, String primary) {
    return new Topology(
        cluster,
        epoch,
        epoch,
        revision,
        Topology.Phase.STEADY,
        Optional.of(new Topology.Primary(primary, primary + ":5432", true, List.of())),
        List.of());
  }

  @ParameterizedTest(name = "epoch {0}, revision {1}: {2}")
  @CsvSource({"4, 99, false", "5, 49, false", "5, 50, true", "5, 51, true", "6, 10, true"})
  void learnsNothingOlder(long epoch, long revision, boolean learned) {
    Topology known = topology("orders", 5, 50, "n1");
    Topology received = topology("orders", epoch, revision, "n2");
    cache.update(known);
    cache.add(new ListenerQueue(heard::add, Runnable::run));

    cache.update(received);

    assertThat(cache.all()).containsExactly(learned ? received : known);
    assertThat(heard).isEqualTo(learned ? List.of(known, received) : List.of(known));
  }

  @Test
  void tellsNobodyTheSameTwice() {
    cache.add(new ListenerQueue(heard::add, Runnable::run));
    cache.update(topology("orders", 5, 50, "n1"));
    cache.update(topology("orders", 5, 50, "n1"));
    assertThat(heard).hasSize(1);
  }

  @Test
  void eachClusterHasItsOwnEpochs() {
    cache.update(topology("a", 9, 90, "n1"));
    cache.update(topology("b", 1, 10, "n1"));
    assertThat(cache.find("b").orElseThrow().topology().epoch()).isEqualTo(1);
    assertThat(cache.highestRevision()).isEqualTo(90);
  }

  @Test
  void ageIsCountedFromTheLastConfirmation() {
    cache.update(topology("orders", 5, 50, "n1"));
    assertThat(cache.find("orders").orElseThrow().age()).isEmpty();
    nanos.set(1_000);
    cache.confirmCurrent();
    nanos.set(5_000);
    KnownTopology known = cache.find("orders").orElseThrow();
    assertThat(known.age()).contains(Duration.ofNanos(4_000));
    assertThat(known.isYoungerThan(Duration.ofNanos(4_001))).isTrue();
    assertThat(known.isYoungerThan(Duration.ofNanos(4_000))).isFalse();
  }

  @Test
  void aListenerThatThrowsReceivesTheRest() {
    List<Runnable> tasks = new ArrayList<>();
    ListenerQueue listener =
        new ListenerQueue(
            t -> {
              heard.add(t);
              if (heard.size() == 1) {
                throw new IllegalStateException("the listener's own trouble");
              }
            },
            tasks::add);
    listener.offer(topology("a", 1, 1, "n1"));
    listener.offer(topology("b", 1, 2, "n1"));
    assertThat(tasks).as("one call at a time").hasSize(1);
    try {
      tasks.get(0).run();
    } catch (IllegalStateException e) {
      assertThat(heard).hasSize(1);
    }
    tasks.get(1).run();
    assertThat(heard).extracting(Topology::cluster).containsExactly("a", "b");
  }
}
