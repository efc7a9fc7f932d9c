package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.wal.CompleteWalRecords;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that a node follows again without a clone, wherever a promotion was interrupted. */
@ExtendWith(OrdinaryUser.class)
class InterruptedPromotionIT {

  private static final Timeline DEAD = new Timeline(3, 4703);
  private static final Timeline NEXT = new Timeline(4, 4704);

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;
  private Position fork;

  /** Makes two detached standbys with the same WAL. They archive once they are promoted. */
  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.standby("b", a, 11);
    a.execute("create table public.t as select 1 as n");
    for (TestServer server : List.of(a, b)) {
      server.stopCleanly();
      server.parameter("archive_mode", "on");
      server.parameter("archive_command", "true");
      start(server);
    }
    fork = b.standby().end();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void afterItsHistoryFileItFollowsAnotherNodeOrIsPromotedAgain() throws Exception {
    for (TestServer server : List.of(a, b)) {
      new StandbyMarkerFile(server.config.directory()).delete();
      Files.copy(segment(server, Timeline.FIRST), segment(server, DEAD));
      server.does(new Stop());
      writeDeadHistory(server);
      server.config.directory().removeStandbySignal();
      server.config.directory().requestPromotion();
      start(server);
      assertThat(server.standby().end()).isEqualTo(fork);
    }
    a.does(promotion(NEXT));
    assertThat(a.primary().lineage().branches()).containsExactly(fork);
    follows(b, a);
  }

  @Test
  void standbysThatGotOnlyItsHistoryFileGiveItUp() throws Exception {
    for (TestServer server : List.of(a, b)) {
      new StandbyMarkerFile(server.config.directory()).write();
      server.does(new Stop());
      writeDeadHistory(server);
      start(server);
    }
    a.refuses(promotion(NEXT));
    start(a);
    a.does(promotion(NEXT));
    Lineage lineage = a.primary().lineage();
    assertThat(lineage.branches()).containsExactly(fork);

    b.refuses(new Attach(new ObservedServer.Upstream(a.address(), "b_12"), 12, lineage));
    start(b);
    assertThat(b.standby().end()).isEqualTo(fork);
    follows(b, a);
  }

  /** PostgreSQL would take the neutral file just below a gap for the newest timeline. */
  @Test
  void aStandbyThatAlsoGotTheNextHistoryFileStartsAgain() throws Exception {
    a.does(promotion(NEXT));
    new StandbyMarkerFile(b.config.directory()).write();
    b.does(new Stop());
    writeDeadHistory(b);
    Files.copy(
        a.config.directory().historyFiles().file(NEXT.number()),
        b.config.directory().historyFiles().file(NEXT.number()));
    start(b);

    b.refuses(
        new Attach(new ObservedServer.Upstream(a.address(), "b_12"), 12, a.primary().lineage()));

    start(b);
    follows(b, a);
  }

  /** PostgreSQL runs this command after the first record. */
  @Test
  void afterItsFirstRecordItIsRewound() throws Exception {
    b.does(new Stop());
    b.parameter("recovery_end_command", "kill -9 $PPID");
    start(b);
    b.refuses(promotion(DEAD));
    b.does(new Stop());
    start(b);
    a.does(promotion(NEXT));
    if (!a.primary().lineage().contains(b.standby().end())) { // before 15, the command comes first
      b.does(new Rewind(a.address(), 41));
      start(b);
    }
    follows(b, a);
  }

  /** All timelines begin in one segment, which no promotion may rename to {@code .partial}. */
  @Test
  void primariesThatFailBeforeTheirFirstCheckpointAreEachRewound() throws Exception {
    failEarly(b, DEAD);
    a.does(promotion(NEXT));
    b.does(new Rewind(a.address(), 41));
    start(b);
    follows(b, a);

    b.does(new Detach());
    TestCluster.await().until(() -> b.standby().settled());
    a.does(new Stop());
    start(a);
    failEarly(a, new Timeline(5, 4705));
    b.does(promotion(new Timeline(6, 4706)));
    a.does(new Rewind(b.address(), 42));
    start(a);
    follows(a, b);
    assertThat(DivergedServers.rows(a)).isEqualTo("1 2 2");
  }

  @Test
  void aStandbyFollowsThroughTwoPromotionsInOneSegment() throws Exception {
    failEarly(a, DEAD);
    start(a);
    a.does(promotion(NEXT));
    follows(cluster.detached("c"), a);
  }

  @Test
  void itsFirstSegmentIsNotTakenForWalOfALaterHistory() throws Exception {
    Files.write(segment(b, DEAD), new byte[16 << 20]);
    Files.writeString(b.config.directory().historyFiles().file(NEXT.number()), "1\t0/F000100\tx\n");
    assertThat(
            new CompleteWalRecords(b.config.directory().walDirectory(), 16 << 20)
                .findEndBefore(NEXT.number(), fork.lsn()))
        .hasValue(fork.lsn());
  }

  /**
   * Each checkpoint fails while it cannot read this directory. A frozen checkpointer would hold up
   * the promotion of PostgreSQL 19.
   */
  private void failEarly(TestServer server, Timeline timeline) throws Exception {
    Path snapshots = server.config.dataDir().resolve("pg_logical/snapshots");
    Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(snapshots);
    Files.setPosixFilePermissions(snapshots, Set.of());
    server.does(promotion(timeline));
    server.execute("set synchronous_commit = local", "insert into public.t values (9)");
    assertThat(server.sql("select timeline_id from pg_control_checkpoint()"))
        .isNotEqualTo(String.valueOf(timeline.number()));
    server.kill();
    Files.setPosixFilePermissions(snapshots, permissions);
    server.does(new Stop());
  }

  private void writeDeadHistory(TestServer server) throws IOException {
    HistoryFiles history = server.config.directory().historyFiles();
    history.prepareForPromotion(1, DEAD, List.of());
    Files.writeString(
        history.file(DEAD.number()),
        Files.readString(history.file(1)) + "1\t" + fork.lsn() + "\tno recovery target\n");
  }

  private Path segment(TestServer server, Timeline timeline) {
    String name = "%08X%016X".formatted(timeline.number(), fork.lsn().value() / (16 << 20));
    return server.config.directory().walDirectory().resolve(name);
  }

  private Promote promotion(Timeline timeline) {
    return new Promote(timeline, cluster.number(), DurabilityRule.NONE_REQUIRED);
  }

  private static void start(TestServer server) {
    server.does(new StartDetached());
    TestCluster.await()
        .until(() -> server.facts().server() instanceof ObservedServer.Standby s && s.settled());
  }

  private void follows(TestServer standby, TestServer primary) throws SQLException {
    primary.execute("insert into public.t values (2)");
    TestCluster.attach(standby, primary, cluster.number());
    Lsn written = primary.primary().flushed();
    TestCluster.await().until(() -> !standby.standby().replayed().isBefore(written));
    String rows = DivergedServers.rows(primary);
    assertThat(DivergedServers.rows(standby)).isEqualTo(rows);
  }

  /** A standby of the failed primary has a checkpoint behind the fork, and keeps no spare WAL. */
  @Test
  void noCheckpointOfARewindRemovesTheWalThatItNeeds() throws Exception {
    b.does(promotion(DEAD));
    TestServer c = cluster.standby("c", b, cluster.number());
    a.does(promotion(NEXT));
    for (int i = 0; i < 2; i++) {
      b.execute("insert into public.t values (9)", "select pg_switch_wal()", "checkpoint");
    }
    Lsn written = b.primary().flushed();
    TestCluster.await().until(() -> !c.standby().replayed().isBefore(written));
    c.does(new Detach());
    c.execute("alter system set wal_keep_size = 0", "select pg_reload_conf()");
    c.does(new Rewind(a.address(), 41));
    start(c);
    follows(c, a);
  }
}
