package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import dev.primacy.localcluster.NodePostgres;
import java.sql.SQLException;
import java.util.List;
import java.util.SortedSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a primary that is cut off from all other hosts, but has clients of its own. They keep
 * writing, and their acknowledged commits must be as safe as all others.
 */
@Tag(RealCluster.SHARING_HOSTS)
class LostPrimaryIT {

  private static final int SOME_ROWS = 50;
  private static final int SOME_ATTEMPTS = 4;
  private static final String BULK_LOAD =
      """
      do $$ begin
        for i in 1..10000 loop
          perform pg_logical_emit_message(false, 'x', repeat('x', (random() * 60000)::int));
        end loop;
      end $$
      """;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED_HOSTS;

  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    writer = CLUSTER.startWriter();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  void cutOffItAcknowledgesNothingToItsOwnHost() {
    assertThatNothingIsAcknowledgedAfterTheChoice(
        Verdict.VERDICT_UNREACHABLE, old -> CLUSTER.testbed().partition(old, Direction.BOTH));
  }

  @Test
  @Tag("nightly")
  void frozenItAcknowledgesNothingWhenItThaws() {
    assertThatNothingIsAcknowledgedAfterTheChoice(
        Verdict.VERDICT_FROZEN, old -> CLUSTER.testbed().freeze(old));
  }

  private void assertThatNothingIsAcknowledgedAfterTheChoice(
      Verdict verdict, Function<NodeId, Repair> fault) {
    ChaosCluster cluster = CLUSTER.cluster();
    NodeId old = cluster.findPrimary();
    NodePostgres oldServer = cluster.server(old);
    try (ReportedPrimaries reported = ReportedPrimaries.by(cluster);
        PinnedWriters pinned = PinnedWriters.at(oldServer)) {
      await().atMost(RealCluster.SOON).until(() -> pinned.acknowledged().size() > SOME_ROWS);
      SortedSet<Integer> late;
      Repair repair = fault.apply(old);
      try {
        await().atMost(RealCluster.SOON).until(() -> !cluster.findPrimary().equals(old));
        long afterTheChoice = System.nanoTime();
        await()
            .atMost(RealCluster.SOON)
            .until(() -> pinned.sentAfter(afterTheChoice).size() >= SOME_ATTEMPTS);
        late = pinned.sentAfter(afterTheChoice);
        assertThat(CLUSTER.operation().getCause().getVerdict()).isEqualTo(verdict);
        assertThat(RealCluster.fences(CLUSTER.operation()))
            .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
      } finally {
        repair.apply();
      }
      assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(old.name());
      SortedSet<Integer> promised = pinned.acknowledged();
      List<Integer> kept = rows(cluster.server(cluster.findPrimary()));
      System.out.printf(
          "glued: %d acknowledged, %d kept, %d sent after the choice; %s%n",
          promised.size(), kept.size(), late.size(), reported);
      assertThat(kept).containsAll(promised).doesNotContainAnyElementsOf(late);
      assertThat(promised).doesNotContainAnyElementsOf(late);
      await().atMost(RealCluster.SOON).until(() -> rows(oldServer).equals(kept));
      assertThat(reported.primaries())
          .hasSizeGreaterThanOrEqualTo(2)
          .allSatisfy((_, names) -> assertThat(names).hasSize(1));
    }
  }

  /** The WAL of the standbys then ends somewhere inside a record. */
  @RepeatedTest(2)
  @Tag("nightly")
  void silentInTheMiddleOfABulkLoadItIsReplaced() {
    ChaosCluster cluster = CLUSTER.cluster();
    NodeId old = cluster.findPrimary();
    NodePostgres server = cluster.server(old);
    String before = server.executeSql("select pg_current_wal_lsn()");
    Thread load = Thread.ofVirtual().unstarted(() -> server.executeSql(BULK_LOAD));
    load.setUncaughtExceptionHandler((_, _) -> {}); // its server is gone
    load.start();
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            server
                .executeSql("select pg_current_wal_lsn() - '%s'::pg_lsn > 20e6".formatted(before))
                .equals("t"));
    Repair repair = CLUSTER.testbed().freeze(old);
    try {
      await().atMost(RealCluster.SOON).until(() -> !cluster.findPrimary().equals(old));
    } finally {
      repair.apply();
    }
  }

  /** A standby that stood still reads only now what the primary sent before it was lost. */
  @Test
  @Tag("nightly")
  void whatAStandbyReadsTooLateDoesNotShowThatThePrimaryRuns() {
    ClusterUnderTest testbed = CLUSTER.testbed();
    NodeId old = CLUSTER.primary();
    Repair thaw = testbed.freeze(testbed.standby(_ -> true));
    int before = writer.countAcknowledged();
    await().atMost(RealCluster.SOON).until(() -> writer.countAcknowledged() > before + SOME_ROWS);
    Repair heal = testbed.partition(old, Direction.BOTH);
    thaw.apply();
    try {
      await().atMost(RealCluster.SOON).until(() -> !CLUSTER.cluster().findPrimary().equals(old));
    } finally {
      heal.apply();
    }
  }

  private static List<Integer> rows(NodePostgres server) {
    return server
        .executeSql("select id from glued_writes order by id")
        .lines()
        .map(Integer::valueOf)
        .collect(Collectors.toList());
  }
}
