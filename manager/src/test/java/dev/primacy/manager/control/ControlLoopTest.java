package dev.primacy.manager.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.report.AgentReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ControlLoopTest {

  private final BlockingQueue<Verdict> iterations = new LinkedBlockingQueue<>();
  private final ControlLoop loop =
      new ControlLoop(
          () -> 3,
          new TreeMap<>(),
          (_, _) -> {},
          snapshot -> iterations.add(snapshot.view().judgement().verdict()),
          _ -> {},
          _ -> {},
          () -> {});

  @Test
  void aFloodOfObservationsDisplacesNoInputThatComesOnlyOnce() throws Exception {
    ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    ClusterState state = cluster.state();
    loop.onApplied(FakeLog.only(state), 1, 1);
    ControllerInput report = new ControllerInput.Reported(cluster.observationsByNode().report("a"));
    ClusterId other = new ClusterId("other");
    for (int i = 0; i < 200_000; i++) {
      loop.post(other, report);
    }
    loop.post(state.id(), new ControllerInput.LeadershipGained(1));
    Thread thread = Thread.ofPlatform().start(loop);
    try {
      assertThat(iterations.poll(30, TimeUnit.SECONDS)).isNotNull();
    } finally {
      loop.stop();
      thread.join();
    }
    assertThat(loop.snapshots().firstEntry().getValue().waiting()).as("it decides").isPresent();
  }

  @Test
  void publishesAlthoughTheQueueNeverEmpties() throws Exception {
    ClusterState state = aCluster().withPrimary("a").withStandby("b").state();
    CompletableFuture<ControlLoop> busy = new CompletableFuture<>();
    AtomicInteger toCome = new AtomicInteger(1000);
    CompletableFuture<Integer> toComeWhenPublished = new CompletableFuture<>();
    // Each such input causes an output, and each output the next input.
    ControlLoop.Effects echo =
        (_, _) -> {
          if (toCome.decrementAndGet() > 0) {
            busy.join().onLeadershipGained(1);
          }
        };
    busy.complete(
        new ControlLoop(
            () -> 3,
            new TreeMap<>(),
            echo,
            _ -> toComeWhenPublished.complete(toCome.get()),
            _ -> {},
            _ -> {},
            () -> {}));
    busy.join().onApplied(FakeLog.only(state), 1, 1);
    busy.join().onLeadershipGained(1);
    Thread thread = Thread.ofPlatform().start(busy.join());
    try {
      assertThat(toComeWhenPublished.get(30, TimeUnit.SECONDS)).isPositive();
    } finally {
      busy.join().stop();
      thread.join();
    }
  }

  @Test
  void leavesAHealthyClusterAloneUntilItsPrimaryIsOverdue() throws InterruptedException {
    ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    ClusterState state = cluster.state();
    loop.onApplied(FakeLog.only(state), 1, 1);
    loop.post(state.id(), new ControllerInput.Reported(cluster.observationsByNode().report("a")));

    Thread thread = Thread.ofPlatform().start(loop);
    List<Verdict> seen = new ArrayList<>();
    try {
      while (seen.size() < 3) {
        seen.add(
            Objects.requireNonNull(iterations.poll(10, TimeUnit.SECONDS), "no turn after " + seen));
      }
    } finally {
      loop.stop();
      thread.join();
    }

    assertThat(seen.subList(1, 3)).containsOnly(Verdict.SUSPECTED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void keepsNothingOfADeletedCluster(boolean isCreatedAgain) throws Exception {
    ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    ClusterState state = cluster.state();
    AgentReport report = cluster.observationsByNode().report("a");
    var mark = new NodeHighWaterMark(report.memory().accepted(), 1, 0, 0, Optional.empty());
    CompletableFuture<ClusterId> removed = new CompletableFuture<>();
    ControlLoop restarted =
        new ControlLoop(
            () -> 3,
            new TreeMap<>(Map.of(state.id(), new TreeMap<>(Map.of(report.node(), mark)))),
            (_, _) -> {},
            _ -> {},
            removed::complete,
            _ -> {},
            () -> {});
    restarted.onApplied(FakeLog.only(state), 1, 1);
    restarted.post(state.id(), new ControllerInput.Reported(report));
    restarted.onApplied(FakeLog.afterDeleting(state, isCreatedAgain), 2, 1);
    Thread thread = Thread.ofPlatform().start(restarted);
    try {
      assertThat(removed.get(30, TimeUnit.SECONDS)).isEqualTo(state.id());
    } finally {
      restarted.stop();
      thread.join();
    }

    assertThat(restarted.snapshots().values())
        .hasSize(isCreatedAgain ? 1 : 0)
        .allMatch(snapshot -> snapshot.view().highWaterMarks().isEmpty());
  }
}
