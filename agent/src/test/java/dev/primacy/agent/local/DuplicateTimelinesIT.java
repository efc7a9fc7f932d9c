package dev.primacy.agent.local;

import static dev.primacy.agent.local.DivergedServers.rows;
import static dev.primacy.agent.local.DivergedServers.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests nodes whose timeline 2 was begun by hand, at the same position as the cluster's own. */
@ExtendWith(OrdinaryUser.class)
class DuplicateTimelinesIT {
  @Test
  void aStandbyThatChangedFromOneTwinToTheOtherIsDiverged() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      assertChangeOfTwinIsNoticed(cluster, promote(cluster.detached("a"), 2), s -> promote(s, 3));
    }
  }

  /** A failover may choose a node that was promoted by hand. */
  @Test
  void itIsAlsoDivergedIfBothTwinsWereBegunByHand() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      assertChangeOfTwinIsNoticed(
          cluster, promoteByHand(cluster.detached("a")), s -> promote(s, 3));
    }
  }

  @Test
  void itIsAlsoDivergedIfTheNextTimelineWasBegunByHand() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      assertChangeOfTwinIsNoticed(
          cluster, promote(cluster.detached("a"), 2), DuplicateTimelinesIT::promoteByHand);
    }
  }

  private static void assertChangeOfTwinIsNoticed(
      TestCluster cluster, TestServer chosen, ThrowingConsumer<TestServer> promotion)
      throws IOException, SQLException {
    TestServer byHand = promoteByHand(cluster.detached("b"));
    TestServer standby = cluster.detached("c");
    standby.does(
        new Attach(new ObservedServer.Upstream(byHand.address(), "c_21"), 21, Lineage.FIRST));
    run(chosen, "create table public.t as select 1 as n");
    run(byHand, "create table public.t as select 9 as n");
    TestCluster.await().ignoreExceptions().until(() -> rows(standby).equals("9"));
    stopInNextSegment(chosen);
    stopInNextSegment(byHand);
    standby.does(new Detach());
    chosen.does(new StartDetached());
    promotion.accept(chosen);
    run(chosen, "create table public.later ()");

    TestCluster.attach(standby, chosen, 22);

    TestCluster.await()
        .until(() -> standby.sql("select to_regclass('public.later') is null").equals("f"));
    assertThat(rows(standby)).as("PostgreSQL notices nothing").isNotEqualTo(rows(chosen));
    assertThat(chosen.primary().lineage().contains(standby.standby().end())).isFalse();
  }

  /** PostgreSQL archives the file at once, before an agent has added the ID. */
  @Test
  void aFileWithoutIdOfATimelineBegunByHandIsNoTwin() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer chosen = promoteByHand(cluster.detached("a"));
      TestServer standby = cluster.detached("c");
      String archived =
          Files.readString(chosen.config.directory().historyFiles().file(2))
              .replaceAll("#.*\n", "");
      chosen.stopCleanly();
      startOnTimeline3(chosen);
      TestCluster.attach(standby, chosen, 22);
      TestCluster.await().until(() -> standby.standby().end().timeline().number() == 3);

      DurableFiles.write(standby.config.directory().historyFiles().file(2), archived);
      standby.restartAgent();

      assertThat(standby.standby().lineage()).isEqualTo(chosen.primary().lineage());
    }
  }

  @Test
  void aStandbyThatOnlyHeardOfATwinIsNotDiverged() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer ordered = promote(cluster.detached("a"), 2);
      TestServer standby = standbyThatHeardOf(promoteByHand(cluster.detached("b")), cluster);
      ordered.stopCleanly();
      startOnTimeline3(ordered);

      standby.refuses(
          new Attach(new ObservedServer.Upstream(ordered.address(), "c_22"), 22, Lineage.FIRST));
      standby.does(new StartDetached());
      TestCluster.attach(standby, ordered, 22);

      TestCluster.await().until(() -> standby.standby().end().timeline().number() == 3);
      assertThat(standby.standby().lineage()).isEqualTo(ordered.primary().lineage());
    }
  }

  @Test
  void neitherIsOneThatOnlyHeardOfAnOrderedTwin() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer chosen = promoteByHand(cluster.detached("a"));
      TestServer standby = standbyThatHeardOf(promote(cluster.detached("b"), 2), cluster);
      chosen.stopCleanly();
      startOnTimeline3(chosen);
      Lineage lineage = chosen.primary().lineage();

      Attach attach =
          new Attach(new ObservedServer.Upstream(chosen.address(), "c_22"), 22, lineage);
      if (!standby.local.perform(attach)) {
        standby.does(new StartDetached());
        standby.does(attach);
      }

      TestCluster.await().until(() -> standby.standby().end().timeline().number() == 3);
      assertThat(standby.standby().lineage()).isEqualTo(lineage);
    }
  }

  @Test
  void aStandbyThatHeardOfATwinCanBePromotedIfItsNextUpstreamNeverAnswers() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer standby = standbyThatHeardOf(promoteByHand(cluster.detached("b")), cluster);
      Attach toLostHost =
          new Attach(new ObservedServer.Upstream("127.0.0.1:1", "c_22"), 22, Lineage.FIRST);
      if (!standby.local.perform(toLostHost)) {
        standby.does(new StartDetached());
        standby.does(toLostHost);
      }
      standby.does(new Detach());

      promote(standby, 3);

      assertThat(standby.primary().lineage().current()).isEqualTo(new Timeline(3, 4703));
    }
  }

  private static TestServer standbyThatHeardOf(TestServer twin, TestCluster cluster)
      throws IOException, SQLException {
    TestServer standby = cluster.detached("c");
    Files.copy(
        twin.config.directory().historyFiles().file(2),
        standby.config.directory().historyFiles().file(2));
    TestCluster.await()
        .until(() ->
            standby.log().contains("new target timeline is 2") && standby.standby().settled());
    return standby;
  }

  @Test
  void aTwinIsNotRewound() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer ordered = promote(cluster.detached("a"), 2);
      TestServer byHand = promoteByHand(cluster.detached("b"));
      run(ordered, "create table public.t as select 1 as n");
      run(byHand, "create table public.t as select 9 as n");
      stopInNextSegment(ordered);
      stopInNextSegment(byHand);
      startOnTimeline3(ordered);
      Files.deleteIfExists(byHand.config.dataDir().resolve("standby.signal"));
      byHand.restartByHand();
      run(byHand, "create table public.more as select generate_series(1, 1000)");
      byHand.stopCleanly();

      // pg_rewind would succeed, and leave the 9 in the table.
      if (!byHand.local.perform(new Rewind(ordered.address(), 41))) {
        assertThat(byHand.facts().describeTrouble().orElseThrow()).contains("another timeline 2");
        byHand.does(new Clone(ordered.address(), 41));
      }

      byHand.does(new StartDetached());
      assertThat(rows(byHand)).isEqualTo("1");
    }
  }

  @Test
  void theFileOfATwinOnAPrimaryDoesNotMakeItsClonesDiverged() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer primary = promote(cluster.detached("a"), 2);
      primary.stopCleanly();
      startOnTimeline3(primary);
      DurableFiles.write(
          primary.config.directory().historyFiles().file(2), "1\t0/1000028\tby hand\n");
      primary.restartAgent();
      Lineage lineage = primary.primary().lineage();

      TestServer clone = cluster.server("b");
      clone.does(new Clone(primary.address(), 41));
      clone.does(new StartDetached());

      assertThat(lineage.contains(clone.standby().end())).isTrue();
    }
  }

  private static TestServer promote(TestServer server, int timeline) {
    TestCluster.await().until(() -> server.standby().settled());
    server.does(
        new Promote(
            new Timeline(timeline, 4700L + timeline),
            10L + timeline,
            DurabilityRule.NONE_REQUIRED));
    return server;
  }

  private static TestServer promoteByHand(TestServer server) throws SQLException {
    assertThat(server.sql("select pg_promote()")).isEqualTo("t");
    server.does(new LoadRule(12, DurabilityRule.NONE_REQUIRED));
    return server;
  }

  private static void startOnTimeline3(TestServer server) {
    server.does(new StartDetached());
    promote(server, 3);
  }

  /** Ends the WAL with a checkpoint whose position is the same on both twins. */
  private static void stopInNextSegment(TestServer server) throws IOException, SQLException {
    run(server, "checkpoint");
    run(server, "select pg_switch_wal()");
    server.stopCleanly();
  }
}
