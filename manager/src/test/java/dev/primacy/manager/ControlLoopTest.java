package dev.primacy.manager;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Verdict;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.given.ClusterBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ControlLoopTest {

  private final BlockingQueue<Verdict> turns = new LinkedBlockingQueue<>();
  private final ControlLoop loop =
      new ControlLoop(
          () -> 3,
          new TreeMap<>(),
          (_, _) -> {},
          snapshot -> turns.add(snapshot.view().judgement().verdict()),
          _ -> {},
          () -> {});

  @Test
  void leavesAHealthyClusterAloneUntilItsPrimaryIsOverdue() throws InterruptedException {
    ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    ClusterState state = cluster.state();
    loop.applied(new AllClusters(new TreeMap<>(Map.of(state.id(), state)), 1, List.of()), 1, 1);
    loop.post(state.id(), new ControllerInput.Reported(cluster.sights().report("a")));

    Thread thread = Thread.ofPlatform().start(loop);
    List<Verdict> seen = new ArrayList<>();
    try {
      while (seen.size() < 3) {
        seen.add(Objects.requireNonNull(turns.poll(10, TimeUnit.SECONDS), "no turn after " + seen));
      }
    } finally {
      loop.stop();
      thread.join();
    }

    assertThat(seen.subList(1, 3)).containsOnly(Verdict.SUSPECTED);
  }
}
