package dev.primacy.agent.replication.prewarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.PrewarmPass;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The kernel says what a standby has in its cache. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class PrewarmerIT {

  private static final int MB = 1 << 20;

  @Test
  void aStandbyReadsWhatThePrimaryHasInItsBuffersAndNoMore() throws Exception {
    // A file in /dev/shm is always cached.
    Path file = Files.createTempFile(Path.of("/var/tmp"), "primacy-table", "");
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      long grant = cluster.number();
      TestServer b = cluster.standby("b", a, grant);
      Goal follow =
          new Goal.BeStandby(
              a.address(),
              b.grant(grant),
              new MaxWalEndToFollow(a.primary().lineage(), Optional.empty()));
      b.local.setGoal(follow);
      b.local.requestPrewarm(1);
      TestCluster.await().alias("too little data").until(() -> !b.details().hasCache());

      // The primary reads 2 MB of the table's second file. Holes are valid, empty pages.
      a.execute(
          "set allow_in_place_tablespaces = on",
          "create tablespace other location ''",
          "create table public.t (i int) with (autovacuum_enabled = off) tablespace other",
          "create extension pg_prewarm");
      String table = a.sql("select pg_relation_filepath('public.t')");
      setLength(a.config.dataDir().resolve(table), 1024 * MB);
      setLength(a.config.dataDir().resolve(table + ".1"), 80 * MB);
      a.execute(
          "select pg_prewarm('public.t', 'buffer', 'main', (1024 + 70) * 128, (1024 + 72) * 128 - 1)");
      TestCluster.await().until(() -> Files.exists(b.config.dataDir().resolve(table)));
      Files.createSymbolicLink(b.config.dataDir().resolve(table + ".1"), file);
      setLength(file, 80 * MB);
      assertThat(countCachedBytes(file, 0, 80)).isZero();

      // Without a request, as after a restart.
      b.restartAgent();
      b.local.setGoal(follow);
      CacheStatus warm = awaitPass(b);
      assertThat(warm.getProblem()).isEmpty();
      assertThat(warm.getDoneBytes()).isEqualTo(warm.getTotalBytes());
      assertThat(countCachedBytes(file, 70, 72)).isEqualTo(2 * MB);
      assertThat(countCachedBytes(file, 0, 80)).isEqualTo(2 * MB);

      assertThat(read(a, b, 32 << 10, Long.MAX_VALUE)).as("cached pages cost no time").isEmpty();
      assertThat(read(a, b, MB, MB)).contains("its host has memory for only 1.0 MB");
      setLength(file, 0);
      assertThat(read(a, b, MB, Long.MAX_VALUE)).as("a truncated table").isEmpty();
      setLength(file, 80 * MB);
      long began = System.nanoTime();
      assertThat(read(a, b, 2 * MB, Long.MAX_VALUE)).isEmpty();
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofMillis(900));

      Files.setPosixFilePermissions(file, Set.of());
      assertThat(read(a, b, MB, Long.MAX_VALUE).orElseThrow())
          .startsWith("it cannot read " + table);
      try (Arena arena = Arena.ofConfined();
          Connection connection = connect(a, b)) {
        Deadline cancelled = Deadline.after(TestServer.WAIT_TIMEOUT, () -> true);
        assertThatThrownBy(() -> PrimaryPages.fetch(connection, arena, cancelled))
            .hasMessageContaining("in time");
      }

      try (SuperuserSession own =
          SuperuserSession.open(a.config, "primacy", TestServer.WAIT_TIMEOUT)) {
        assertThat(own.query("select from pg_proc where probin ~ 'buffercache'", _ -> true))
            .isEmpty();
        own.execute(PrimaryPages.FUNCTION.replace("'pg_buffercache'", "'not_installed'"));
      }
      b.local.requestPrewarm(1);
      assertThat(awaitPass(b).getProblem()).contains("install PostgreSQL's contrib package");
    } finally {
      Files.delete(file);
    }
  }

  private static CacheStatus awaitPass(TestServer standby) {
    return TestCluster.await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(200))
        .until(standby::details, now -> now.hasCache() && !now.getCache().getWarming())
        .getCache();
  }

  private static Optional<String> read(
      TestServer primary, TestServer standby, long rate, long byteLimit) throws Exception {
    try (Arena arena = Arena.ofConfined();
        Connection connection = connect(primary, standby)) {
      return new PageReader(
              standby.config.dataDir(),
              new PrewarmPass(1, List.of(), rate, 0),
              byteLimit,
              Deadline.after(TestServer.WAIT_TIMEOUT))
          .read(
              PrimaryPages.fetch(connection, arena, Deadline.after(TestServer.WAIT_TIMEOUT)),
              _ -> {});
    }
  }

  private static Connection connect(TestServer primary, TestServer standby) throws Exception {
    return new CopySource(standby.config, Address.parse(primary.address()).orElseThrow())
        .connectAsClient();
  }

  private static void setLength(Path path, long bytes) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  private static long countCachedBytes(Path path, long fromMb, long toMb) throws IOException {
    try (Arena arena = Arena.ofConfined();
        FileChannel file = FileChannel.open(path)) {
      var mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size(), arena);
      long bytes = 0;
      for (long at = fromMb * MB; at < toMb * MB; at += PrewarmPass.PAGE_BYTES) {
        bytes += mapped.asSlice(at, PrewarmPass.PAGE_BYTES).isLoaded() ? PrewarmPass.PAGE_BYTES : 0;
      }
      return bytes;
    }
  }
}
