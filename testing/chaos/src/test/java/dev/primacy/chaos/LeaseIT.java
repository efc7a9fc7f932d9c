package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.id.NodeId;
import dev.primacy.fencing.LeaseFile;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import dev.primacy.localcluster.NodePostgres;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.SortedSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a primary that commits without standbys, under a lease of 20 s, on real hosts without a
 * watchdog.
 */
class LeaseIT {

  private static final int SOME_ROWS = 50;
  private static final int SOME_ATTEMPTS = 4;
  private static final Duration LEASE = LeaseTerms.DEFAULT.length();
  // From the last renewal, which may be 4 s old already.
  private static final Duration SHORTEST = Duration.ofSeconds(15);

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.leasedOnHosts(3);

  /** ADR 0016: its clients are told of commits until the lease is over, and of none after it. */
  @Test
  void cutOffItEndsItselfBeforeAnotherOneIsChosen() {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    NodeId old = cluster.findPrimary();
    try (PinnedWriters pinned = PinnedWriters.at(cluster.server(old))) {
      await().atMost(RealCluster.SOON).until(() -> pinned.acknowledged().size() > SOME_ROWS);
      // As a backup, a clone and archive_timeout do. It must not look like a flood of writes.
      var _ =
          cluster
              .server(old)
              .executeSql(
                  "select pg_logical_emit_message(false, '', ''), pg_switch_wal();".repeat(3));
      int before = pinned.acknowledged().size();
      await("the managers have heard of it")
          .during(Duration.ofSeconds(1))
          .atMost(RealCluster.SOON)
          .until(() -> pinned.acknowledged().size() > before);
      long cut = System.nanoTime();
      Repair repair = CLUSTER.testbed().partition(old, Direction.BOTH);
      SortedSet<Integer> late;
      try {
        await()
            .pollInterval(Duration.ofMillis(20))
            .atMost(RealCluster.SOON)
            .until(() -> !cluster.findPrimary().equals(old));
        long chosen = System.nanoTime();
        await()
            .atMost(RealCluster.SOON)
            .until(() -> pinned.sentAfter(chosen).size() >= SOME_ATTEMPTS);
        late = pinned.sentAfter(chosen);
        System.out.printf("a new primary after %d ms%n", (chosen - cut) / 1_000_000);
        assertThat(Duration.ofNanos(chosen - cut)).isGreaterThan(SHORTEST);
      } finally {
        repair.apply();
      }
      var operation = CLUSTER.operation();
      assertThat(RealCluster.fences(operation))
          .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_LEASE_EXPIRED);
      SortedSet<Integer> reported = pinned.acknowledged();
      assertThat(reported).doesNotContainAnyElementsOf(late);
      assertThat(pinned.sentAfter(cut).headSet(late.first()))
          .as("in its lease")
          .containsAnyElementsOf(reported);
      assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(old.name());
      assertThatTheLossIsReported(old);
      assertThat(
              String.join("\n", Run.of(cluster, "explain", cluster.plan().cluster().name()).out()))
          .contains("only by assumption");
    }
  }

  private static void assertThatTheLossIsReported(NodeId old) {
    await()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .until(() -> CLUSTER.operation().getLossesCount() > 0);
    OperationRecord operation = CLUSTER.operation();
    System.out.println(operation.getLossesList());
    assertThat(operation.getLosses(0).getPrimary()).isEqualTo(old.name());
    assertThat(operation.getLosses(0).getBytes()).isPositive();
  }

  @Test
  @Tag("nightly") // in FencesIT, the other nodes extend a lease too
  void withoutManagersItOutlastsRestartsOfAStandbyAndOfItsAgentButNotALostHost()
      throws IOException, SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    ChaosWriter writer = CLUSTER.startWriter();
    var _ = CLUSTER.awaitSteady();
    NodeId primary = cluster.findPrimary();
    NodePostgres server = cluster.server(primary);
    NodeId standby = new NodeId(primary.name().equals("n1") ? "n2" : "n1");
    Repair repair =
        CLUSTER
            .testbed()
            .killManagers(cluster.plan().managers().stream().map(m -> m.id()).toList());
    try {
      // Its agent starts it again, but detached.
      var _ = cluster.server(standby).kill();
      assertThatItRunsFor(LEASE.plusSeconds(1), server);

      ProcessHandle agent = cluster.agent(primary).orElseThrow();
      agent.destroy();
      await().atMost(RealCluster.SOON).until(() -> !agent.isAlive());

      LeaseFile file = new LeaseFile(cluster.plan().node(primary).stateDir());
      long earlier = file.load().orElseThrow().agent();
      cluster.startAgent(primary);
      await("the new agent has extended the lease")
          .atMost(RealCluster.SOON)
          .until(() ->
              file.load()
                  .filter(lease -> !lease.isInherited() && lease.agent() != earlier)
                  .isPresent());

      cluster.killHost(standby);
      long lost = System.nanoTime();
      await()
          .pollInterval(Duration.ofMillis(20))
          .atMost(RealCluster.SOON)
          .until(() -> server.findPostmaster().isEmpty());
      Duration lasted = Duration.ofNanos(System.nanoTime() - lost);
      System.out.printf("ended after %d ms without managers and a standby%n", lasted.toMillis());
      assertThat(lasted).isLessThan(LEASE);
      cluster.startAgent(standby);
    } finally {
      repair.apply();
    }
    CLUSTER.requireAllRows(writer);
    assertThat(String.join("\n", Run.of(cluster, "history", cluster.plan().cluster().name()).out()))
        .contains(primary + " lease expired")
        .doesNotContain("crashed");
  }

  static void assertThatItRunsFor(Duration time, NodePostgres server) {
    await()
        .during(time)
        .atMost(time.plus(RealCluster.SOON))
        .failFast("the primary was stopped", () -> server.findPostmaster().isEmpty())
        .until(() -> true);
  }
}
