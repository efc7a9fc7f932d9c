package dev.primacy.manager.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the control loop must do so that no cluster harms another. */
final class ManyClustersTest {

  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final ClusterBuilder orders =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").promised("a b c");
  private final ClusterId ordersId = orders.state().id();
  private final List<ClusterId> proposals = new CopyOnWriteArrayList<>();
  private final List<String> ends = new CopyOnWriteArrayList<>();
  private ControlLoop.Effects effects = (_, _) -> {};
  private Consumer<Snapshot> published = _ -> {};
  private final ControlLoop loop =
      new ControlLoop(
          () -> 3,
          new TreeMap<>(),
          (cluster, output) -> {
            effects.run(cluster, output);
            if (output instanceof ControllerOutput.Propose) {
              proposals.add(cluster);
            }
          },
          snapshot -> published.accept(snapshot),
          _ -> {},
          ends::add,
          () -> {});
  private final Thread thread = Thread.ofPlatform().unstarted(loop);

  @AfterEach
  void stop() throws InterruptedException {
    loop.stop();
    thread.join();
    assertThat(ends).as("reasons to end the manager").isEmpty();
  }

  @Test
  void aBugInOneClusterStopsNoOtherAndEndsWithItsCause() {
    AtomicBoolean hasBug = new AtomicBoolean(true);
    effects =
        (cluster, _) -> {
          if (cluster.equals(ordersId) && hasBug.get()) {
            throw new IllegalStateException("a bug");
          }
        };
    ClusterId other = leadWithNewClusters(1).getFirst();
    orders.sees("a", new ObservedServer.Down(false));
    reportOrders();
    thread.start();
    await().atMost(LIMIT).until(() -> hasFault(ordersId));

    reportNewcomer(other);
    await().atMost(LIMIT).until(() -> !proposals.isEmpty());
    assertThat(proposals).containsExactly(other);
    assertThat(hasFault(other)).isFalse();

    hasBug.set(false);
    await()
        .atMost(LIMIT)
        .until(() -> {
          reportOrders();
          return proposals.contains(ordersId);
        });
  }

  @Test
  void aBugInShowingAClusterDoesNotPreventItsFailover() {
    published =
        _ -> {
          throw new IllegalStateException("a bug");
        };
    var _ = leadWithNewClusters(0);
    thread.start();
    await().atMost(LIMIT).until(() -> hasFault(ordersId));

    orders.sees("a", new ObservedServer.Down(false));
    await()
        .atMost(LIMIT)
        .until(() -> {
          reportOrders();
          return proposals.contains(ordersId);
        });
  }

  @Test
  void proposalsBeyondWhatTheLogTakesWaitTheirTurn() {
    List<ClusterId> clusters = leadWithNewClusters(ControlLoop.MAX_PROPOSALS + 2);
    clusters.forEach(this::reportNewcomer);
    thread.start();
    await().atMost(LIMIT).until(() -> loop.snapshots().size() > clusters.size());
    assertThat(proposals).isEqualTo(clusters.subList(0, ControlLoop.MAX_PROPOSALS));

    // The first cluster proposes again, behind those that wait.
    loop.post(clusters.getFirst(), new ControllerInput.ProposalEnded());

    await()
        .atMost(LIMIT)
        .until(() -> {
          // Like an agent, it reports again. Its first report may be too old by now.
          reportNewcomer(clusters.get(ControlLoop.MAX_PROPOSALS));
          return proposals.size() > ControlLoop.MAX_PROPOSALS;
        });
    assertThat(proposals).isEqualTo(clusters.subList(0, ControlLoop.MAX_PROPOSALS + 1));
  }

  @Test
  void aPrimaryThatIsBackBeforeItsClustersTurnIsNotReplaced() {
    List<ClusterId> clusters = leadWithNewClusters(ControlLoop.MAX_PROPOSALS);
    ControllerInput healthy = new ControllerInput.Reported(orders.observationsByNode().report("a"));
    List<Verdict> verdicts = new CopyOnWriteArrayList<>();
    published =
        snapshot -> {
          if (snapshot.view().state().id().equals(ordersId)) {
            verdicts.add(snapshot.view().judgement().verdict());
          }
        };
    clusters.forEach(this::reportNewcomer);
    thread.start();
    await().atMost(LIMIT).until(() -> proposals.size() == clusters.size());
    orders.sees("a", new ObservedServer.Down(false));
    await()
        .atMost(LIMIT)
        .until(() -> {
          reportOrders();
          return verdicts.contains(Verdict.CRASHED);
        });

    loop.post(ordersId, healthy);
    loop.post(clusters.getFirst(), new ControllerInput.ProposalEnded());

    await()
        .atMost(LIMIT)
        .until(() -> {
          reportNewcomer(clusters.getFirst());
          return proposals.size() > clusters.size();
        });
    assertThat(proposals).doesNotContain(ordersId);
  }

  @Test
  void workForOtherClustersDoesNotCountAsSilenceOfAPrimary() {
    Duration overdue = orders.state().policy().times().failoverDelay();
    effects =
        (cluster, output) -> {
          if (!cluster.equals(ordersId) && output instanceof ControllerOutput.Propose) {
            long began = System.nanoTime();
            await().until(() -> System.nanoTime() - began > overdue.toNanos());
          }
        };
    CompletableFuture<Verdict> first = new CompletableFuture<>();
    published =
        snapshot -> {
          if (snapshot.view().state().id().equals(ordersId)) {
            first.complete(snapshot.view().judgement().verdict());
          }
        };
    ClusterId other = leadWithNewClusters(1).getFirst();
    reportOrders();
    reportNewcomer(other);

    thread.start();

    assertThat(first).succeedsWithin(LIMIT).isEqualTo(Verdict.HEALTHY);
    assertThat(proposals).contains(other);
  }

  private List<ClusterId> leadWithNewClusters(int count) {
    List<ClusterId> added =
        IntStream.range(0, count).mapToObj(i -> new ClusterId("new-%03d".formatted(i))).toList();
    AllClusters all = FakeLog.only(orders.state());
    for (ClusterId id : added) {
      Entry create = new Entry(new Entry.Change.CreateCluster(id, orders.state().policy()), 0);
      all = all.apply(create, 1).states();
    }
    loop.onApplied(all, 1, 1);
    loop.onLeadershipGained(1);
    return added;
  }

  /** The leader answers this report with a proposal to register the node. */
  private void reportNewcomer(ClusterId cluster) {
    ClusterBuilder empty =
        aCluster()
            .withUnregisteredNode("a", new ObservedServer.Absent())
            .memory("a", m -> m.accepted(0, 1, 1));
    loop.post(cluster, new ControllerInput.Reported(empty.observationsByNode().report("a")));
  }

  private void reportOrders() {
    for (String node : List.of("a", "b", "c")) {
      loop.post(ordersId, new ControllerInput.Reported(orders.observationsByNode().report(node)));
    }
  }

  private boolean hasFault(ClusterId cluster) {
    Snapshot snapshot = loop.snapshots().get(cluster);
    return snapshot != null && snapshot.fault().isPresent();
  }
}
