package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.MaxWalEndToFollow;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.EffectOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A clone comes from a backup, from a standby, or in the end from the primary. */
class CloneMethodsIT extends ArchivingFixture {

  @Test
  void triesTheCommandAndThenEachStandby() throws Exception {
    TestServer b = stopped("b");
    follows(b, a, "1");
    TestServer c = cluster.server("c");
    c.does(
        order(
            c,
            a,
            new CloneSettings(
                Optional.of("true %d"), CloneSettings.From.STANDBY, Optional.of(1L << 30)),
            new CloneOptions(false, false, List.of(c.address(), b.address()))));
    assertThat(fallbacks(c))
        .satisfiesExactly(
            command -> assertThat(command).contains("left no data directory"),
            standby -> assertThat(standby).contains(c.address()));
    assertThat(mark(c)).exists();
    follows(c, a, "1");
  }

  @Test
  void aCommandThatHangsIsKilledAndThePrimaryIsCopiedAtTheGivenRate() throws Exception {
    TestServer b = cluster.server("b");
    busyTimeout = Duration.ofMillis(10);
    LocalEffect effect =
        order(
            b,
            a,
            new CloneSettings(
                Optional.of("echo secret; sleep 3600 # %d"),
                CloneSettings.From.PRIMARY,
                Optional.of(32L << 10)),
            CloneOptions.NONE);
    CompletableFuture<Boolean> done = CompletableFuture.supplyAsync(() -> b.local.perform(effect));
    TestCluster.await()
        .until(() ->
            a.sql(
                    "select count(*) from pg_stat_activity where wait_event ilike 'BaseBackupThrottle'")
                .equals("1"));
    b.local.cancelEffect();
    assertThat(done.join()).isFalse();
    assertThat(fallbacks(b))
        .singleElement()
        .asString()
        .contains("did nothing")
        .doesNotContain("secret");
  }

  @Test
  void refusesWhatIsNoBackupOfThisDatabase() throws Exception {
    TestServer b = cluster.detached("b");
    RestoreDirectory left = new RestoreDirectory(cluster.server("c").config, b.config.directory());
    var primary = Optional.of(new CopySource(b.config, a.config.listen()).identifySystem());
    assertThat(left.validateAndCleanUp(primary).toString()).contains("must not start PostgreSQL");
    b.does(new Stop());
    assertThat(left.validateAndCleanUp(primary).toString()).contains("without a backup_label");
    assertThat(
            left.validateAndCleanUp(Optional.of(new CopySource.Identity(1, 1, Lsn.ZERO)))
                .toString())
        .contains("another database");
    Path tablespace = cluster.root().resolve("tablespace");
    Files.createDirectories(tablespace.resolve("PG_15_1"));
    assertThat(left.checkTablespaces(List.of(tablespace), true).toString())
        .contains("another server's tablespace");
  }

  @Test
  void aRestoreSparesTheTablespacesAndTheWalOfTheOldData() throws Exception {
    TestServer b = cluster.server("b");
    Path tablespace = cluster.root().resolve("tablespace");
    Files.createDirectories(tablespace.resolve("PG_15_1"));
    Path links = Files.createDirectories(b.config.dataDir().resolve("pg_tblspc"));
    Files.createSymbolicLink(links.resolve("7"), tablespace);
    DataDirectory draft = new DataDirectory(Files.createDirectory(cluster.root().resolve("draft")));
    RestoreDirectory restore = new RestoreDirectory(b.config, draft);
    assertThat(restore.checkTablespaces(List.of(tablespace), false).toString())
        .contains("the tablespaces of the old data");
    assertThat(restore.checkTablespaces(List.of(tablespace), true)).isEqualTo(EffectOutcome.DONE);

    Path wal = Files.createDirectory(b.config.directory().walDirectory());
    Path segment = Files.createFile(wal.resolve("000000010000000000000001"));
    Files.createSymbolicLink(draft.walDirectory(), wal);
    restore.unlinkWal();
    assertThat(draft.path()).isEmptyDirectory();
    assertThat(segment).exists();
  }

  @Test
  void anAbandonedCopyIsDeletedWhenTheNodeStreams() throws Exception {
    TestServer b = stopped("b");
    Path copy = ReplacementPaths.of(b.config).cloneDirectory();
    var effect = order(b, a, by("touch \"%d/half\"; sleep 600"), CloneOptions.NONE);
    var done = CompletableFuture.supplyAsync(() -> b.local.perform(effect));
    TestCluster.await().until(() -> Files.exists(copy.resolve("half")));
    b.local.cancelEffect();
    assertThat(done.join()).isFalse();
    follows(b, a, "1");
    assertThat(copy).exists();

    b.local.setGoal(
        new Goal.BeStandby(
            a.address(), b.grant(2), new MaxWalEndToFollow(Lineage.FIRST, Optional.empty())));

    TestCluster.await().until(() -> b.standby().receiving() && Files.notExists(copy));
    assertThat(mark(b)).exists();
  }
}
