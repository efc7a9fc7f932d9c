package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Measures and prints how long each effect takes on a warm agent. The limits are loose, because a
 * build machine may be busy; only a real defect exceeds them.
 */
@ExtendWith(OrdinaryUser.class)
@Tag("nightly")
@Tag("alone")
class FiguresIT {

  private static final int ROUNDS = 5;
  private static final int OBSERVATIONS = 30;

  private final Map<String, List<Long>> nanos = new TreeMap<>();

  @Test
  void failingOverBackAndForth() throws Exception {
    try (TestCluster cluster = TestCluster.onDisk()) {
      TestServer primary = cluster.primary("a");
      TestServer standby = cluster.standby("b", primary, 100);
      for (int round = 2; round < 2 + ROUNDS; round++) {
        failOver(cluster, primary, standby, round);
        TestServer next = standby;
        standby = primary;
        primary = next;
      }
    }
    nanos.forEach(FiguresIT::print);
    below("look", Duration.ofMillis(100));
    below("Detach", Duration.ofMillis(300));
    below("Promote", Duration.ofMillis(600));
    below("Attach", Duration.ofMillis(300));
    below("LoadRule, names", Duration.ofMillis(300));
  }

  private void failOver(TestCluster cluster, TestServer old, TestServer next, int round)
      throws IOException {
    rule(cluster, old, next);
    for (int i = 0; i < OBSERVATIONS; i++) {
      timed("look", next::facts);
      timed("look", old::facts);
    }
    timed("Stop", () -> old.does(new Stop()));
    timed("Detach", () -> next.does(new Detach()));
    assertThat(next.standby().settled()).isTrue();
    Promote promote =
        new Promote(
            new Timeline(round, 4711),
            cluster.number(),
            DurabilityRule.anyOf(1, List.of(old.grant(1000 + round))));
    timed("Promote", () -> next.does(promote));
    timed("StartDetached", () -> old.does(new StartDetached()));
    TestCluster.await().until(() -> old.standby().settled());
    Lineage history = next.primary().lineage();
    // Even an idle primary writes WAL that it has not sent yet: a query that sets hint bits is
    // enough.
    if (!history.contains(old.standby().end())) {
      timed("Rewind", () -> old.does(new Rewind(next.address(), cluster.number())));
      old.does(new StartDetached());
      TestCluster.await().until(() -> old.standby().settled());
    }
    assertThat(history.contains(old.standby().end())).isTrue();
    ObservedServer.Upstream upstream =
        new ObservedServer.Upstream(next.address(), old.grant(1000 + round).applicationName());
    long began = System.nanoTime();
    timed("Attach", () -> old.does(new Attach(upstream, 1000 + round, history)));
    next.does(new WriteMarker(new Epoch(round), next.node, round));
    Epoch epoch = new Epoch(round);
    TestCluster.await().until(() -> next.primary().marker().equals(epoch));
    note("Attach until the marker is acknowledged", began);
  }

  private void rule(TestCluster cluster, TestServer primary, TestServer standby) {
    String name = primary.primary().walsenders().getFirst().applicationName();
    long number = Long.parseLong(name.substring(name.indexOf('_') + 1));
    DurabilityRule one = DurabilityRule.anyOf(1, List.of(standby.grant(number)));
    DurabilityRule two =
        DurabilityRule.anyOf(1, List.of(standby.grant(number), primary.grant(9999)));
    primary.does(new LoadRule(cluster.number(), one));
    timed("LoadRule, names", () -> primary.does(new LoadRule(cluster.number(), two)));
    timed("LoadRule, names", () -> primary.does(new LoadRule(cluster.number(), one)));
    timed(
        "LoadRule, number",
        () ->
            primary.does(
                new LoadRule(cluster.number(), DurabilityRule.anyOf(2, two.syncStandbys()))));
    primary.does(new LoadRule(cluster.number(), one));
    TestCluster.await()
        .until(() ->
            primary
                .primary()
                .findWalsender(name)
                .filter(ObservedServer.Walsender::streaming)
                .isPresent());
    timed(
        "LoadRule, to W = 0",
        () -> primary.does(new LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED)));
    timed("LoadRule, from W = 0", () -> primary.does(new LoadRule(cluster.number(), one)));
  }

  private void timed(String what, Runnable effect) {
    long began = System.nanoTime();
    effect.run();
    note(what, began);
  }

  private void note(String what, long began) {
    nanos.computeIfAbsent(what, _ -> new ArrayList<>()).add(System.nanoTime() - began);
  }

  private static void print(String what, List<Long> nanos) {
    List<Long> sorted = nanos.stream().sorted().toList();
    System.out.printf(
        "figure: %-40s min %6.1f  median %6.1f  max %6.1f ms (%d)%n",
        what,
        sorted.getFirst() / 1e6,
        sorted.get(sorted.size() / 2) / 1e6,
        sorted.getLast() / 1e6,
        sorted.size());
  }

  private void below(String what, Duration limit) {
    List<Long> sorted = nanos.getOrDefault(what, List.of()).stream().sorted().toList();
    assertThat(sorted).isNotEmpty();
    assertThat(Duration.ofNanos(sorted.get(sorted.size() / 2))).as(what).isLessThan(limit);
  }
}
