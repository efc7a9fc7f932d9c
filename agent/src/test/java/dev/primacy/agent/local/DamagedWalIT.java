package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests a standby whose WAL is damaged after it was received, and before it is replayed. */
@ExtendWith(OrdinaryUser.class)
class DamagedWalIT {

  private static final Promote PROMOTION =
      new Promote(new Timeline(2, 4711), 13, DurabilityRule.NONE_REQUIRED);

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.standby("b", a, 11);
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aStandbyWithADamagedRecordIsNotPromoted() throws Exception {
    Lsn damaged = receiveWithoutReplay();
    try (RandomAccessFile file = new RandomAccessFile(segmentOf(damaged).toFile(), "rw")) {
      long place = (damaged.value() + 20_000) % (16 << 20) | 4096; // in no page header
      for (long at = place; at < place + 16; at++) { // more than the gap between two records
        file.seek(at);
        int was = file.read();
        file.seek(at);
        file.write(~was);
      }
    }
    refusesAndThenTellsItsTrueEnd();
  }

  @Test
  void aStandbyThatLacksAFileIsNotPromoted() throws Exception {
    Files.delete(segmentOf(receiveWithoutReplay()));
    refusesAndThenTellsItsTrueEnd();
  }

  @Test
  void aNodeWhoseCheckpointIsInAnEmptyFileNamesReinitAndIsCloned() throws Exception {
    b.does(new Stop());
    emptyCheckpointSegment(b);
    b.config.directory().putStandbySignal();
    // Such a standby waits for the WAL, so its start would last until the effect's time limit.
    CompletableFuture<Boolean> start =
        CompletableFuture.supplyAsync(() -> b.local.perform(new StartDetached()));
    TestCluster.await().until(() -> b.facts().server() instanceof ObservedServer.Unresponsive);
    awaitAdvice(b);
    b.local.cancelEffect();
    var _ = start.join();

    b.does(new Stop());
    b.does(new Clone(a.address(), 12));
    b.does(new StartDetached());
    assertThat(b.facts().describeTrouble()).isEmpty();

    a.does(new Stop());
    emptyCheckpointSegment(a);
    a.refuses(new StartDetached());
    awaitAdvice(a);

    Path wal = a.config.directory().walDirectory();
    Files.move(wal, wal.resolveSibling("unmounted"));
    Files.createDirectory(wal);
    assertThat(a.config.directory().findDamagedStartSegment()).as("a missing volume").isEmpty();
  }

  @Test
  void aRunningServerWithADamagedHistoryFileIsNotTakenForDownAndCanBeCloned() throws Exception {
    b.does(new Detach());
    b.does(PROMOTION);
    Path history = b.config.directory().historyFiles().file(2);
    Files.writeString(history, "garbage here\n");

    // Nobody would stop a server that seems to be down, and clients would go on using it.
    assertThat(b.facts().server())
        .isInstanceOfSatisfying(
            ObservedServer.Unresponsive.class,
            server -> assertThat(server.toString()).contains(history + " is damaged"));

    b.does(new Stop());
    b.does(new Clone(a.address(), 14));
    b.does(new StartDetached());
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Standby.class);
    assertThat(ReplacementPaths.of(b.config).quarantineDirectory())
        .isDirectoryRecursivelyContaining("glob:**/0000000200*");
  }

  private static void awaitAdvice(TestServer server) {
    TestCluster.await()
        .untilAsserted(() ->
            assertThat(server.facts().describeTrouble().orElse(""))
                .contains("WAL segment 00000001", "missing or damaged", "primacy reinit"));
  }

  private static void emptyCheckpointSegment(TestServer server) throws IOException {
    DataDirectory data = server.config.directory();
    Lsn redo = ControlData.of(server.config, data, Deadline.after(TestServer.WAIT_TIMEOUT)).redo();
    Files.write(data.segments().findFile(1, redo).orElseThrow(), new byte[0]);
  }

  /** Returns a position in a file that lies between the replayed and the newest one. */
  private Lsn receiveWithoutReplay() throws SQLException {
    b.sql("select pg_wal_replay_pause()");
    a.execute("create table public.t (i int)", "select pg_switch_wal()");
    a.execute("insert into public.t values (0)");
    Lsn between = a.primary().flushed();
    a.execute(
        "insert into public.t select generate_series(1, 2000)",
        "select pg_switch_wal()",
        "insert into public.t values (0)");
    TestCluster.await().until(() -> b.standby().end().equals(a.primary().walEnd()));
    b.does(new Detach());
    return between;
  }

  private Path segmentOf(Lsn lsn) throws SQLException {
    return b.config
        .directory()
        .walDirectory()
        .resolve(a.sql("select pg_walfile_name('" + lsn + "')"));
  }

  private void refusesAndThenTellsItsTrueEnd() {
    Lsn received = b.standby().end().lsn();
    b.refuses(PROMOTION);
    assertThat(b.facts().describeTrouble().orElseThrow())
        .contains("damaged or missing", "primacy explain");
    assertThat(b.isPrimary()).isFalse();

    b.does(new Stop());
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().lsn()).isLessThan(received);
  }
}
