package dev.primacy.agent.replication.source;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.PlainServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.StopCleanly;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.ObservedSource.Archive;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standby cluster whose source runs under Primacy, with the same node names. */
class PrimacySourceIT extends TwoSites {
  private TestServer a;
  private TestServer x;
  private Path archive;

  @BeforeEach
  void createServers() throws IOException {
    archive = Files.createDirectory(cluster.root().resolve("archive"));
    a = cluster.detached("a");
    x = cluster.server("x");
  }

  /** Starts the source, and clones the other site's first node. Both sites use one archive. */
  private void startSites() throws Exception {

    restoreCommand = Optional.of("cp '" + archive + "'/%f %p");
    parameters.put("archive_mode", "on");
    parameters.put(
        "archive_command",
        "test ! -e ../broken && test ! -e D/%f && cp %p D/new && mv D/new D/%f"
            .replace("D", archive.toString()));

    a.does(new Stop());
    formSite(List.of(a), x);
    formSite(List.of(x), a);
    a.does(new StartDetached());
    promote(a, 2);
    a.execute("create table public.t as select 1 as n");
    cloneFrom(x, a.address());
  }

  private static String writeSegment(TestServer primary) throws SQLException {
    primary.execute("insert into public.t values (1)");
    return primary.sql("select pg_walfile_name(pg_switch_wal())");
  }

  private void moveWrites(TestServer next) {
    a.local.setGoal(Goal.StopPrimary.CLEANLY);
    a.does(new StopCleanly());
    eventually(() ->
        assertThat(a.facts().server())
            .isEqualTo(new ObservedServer.Down(false, Optional.of(next.standby().end()))));
    promote(next, 3);
    a.does(new StartDetached());
  }

  @Test
  void aMoveAfterAChangeOfLeaderKeepsTheSlotsAndTheArchiveWhole() throws Exception {
    startSites();
    TestServer y = cluster.server("y");
    formSite(List.of(a), x, y);
    formSite(List.of(x, y), a);
    lead(x, a);
    cloneFrom(y, x.address());
    follow(y, "n2", x);
    Files.createFile(a.config.dataDir().resolveSibling("broken"));
    String unarchived = writeSegment(a);
    awaitResult(a, SLOTS, "primacy__archive site*");
    awaitResult(x, SLOTS, "primacy__archive primacy_n2* site");
    awaitResult(y, SLOTS, "primacy__archive primacy_n1 site");
    eventually(() ->
        assertThat(y.details().getSourceLag())
            .isEqualTo(SourceLag.newBuilder().setBytes(0).setMillis(0).build()));

    lead(y, a); // x still holds the slot
    a.execute("insert into public.t values (1)");
    awaitResult(y, ROWS, "3");
    x.does(new Stop());
    awaitResult(
        y, "select max(slot_name) from pg_stat_wal_receiver where status = 'streaming'", "site");

    moveWrites(y);
    assertThat(y.sql(SLOTS)).isEqualTo("primacy__archive primacy_n1 site");
    lead(a, y);
    String next = writeSegment(y);
    eventually(() ->
        assertThat(DurableFiles.listNames(archive)).contains(unarchived, "00000003.history", next));
    awaitResult(y, SLOTS, "primacy__archive primacy_n1 site*");
    awaitResult(
        a,
        "select bool_and(restart_lsn >= '%s')::text from pg_replication_slots where slot_name !~ 'clone'"
            .formatted(new Lsn((WalFileNames.parseSegmentNumber(next, 16 << 20) + 1) << 24)),
        "true");
    awaitQuiet();
  }

  @Test
  @Tag("nightly")
  void afterADisasterTheOldSiteIsRewoundAndTheArchiveLeadsToTheNewTimeline() throws Exception {
    startSites();
    TestServer backup = backUp(a);
    lead(x, a);
    writeSegment(a);
    awaitResult(x, ROWS, "2");
    a.signalAll(Libc.SIGSTOP);
    observed.remove(a);
    eventually(
        () -> assertThat(x.facts().source()).hasValue(new ObservedSource(List.of(), List.of())));
    assertThat(x.details().getSourceLag().getMillis()).isGreaterThanOrEqualTo(2000);
    promote(x, 13);
    a.signalAll(Libc.SIGCONT);
    writeSegment(a);
    eventually(() ->
        assertThat(IntStream.rangeClosed(2, 13))
            .allMatch(n -> Files.exists(archive.resolve(HistoryFiles.fileName(n)))));

    formSite(List.of(a));
    assertThat(a.isPrimary()).isTrue();
    assertThat(a.local.checkConfiguration(buildConfiguration(x)).getProblemsList()).isEmpty();
    a.does(new Stop());
    a.does(new StartDetached());
    a.local.setGoal(new Goal.FollowSource(List.of(), false));
    detach(a);
    assertThat(a.local.checkConfiguration(buildConfiguration(x)).getProblemsList())
        .singleElement()
        .asString()
        .contains("its history lacks this site's WAL");

    formSite(List.of(a), x);
    a.does(new Rewind(x.address(), cluster.number()));
    a.does(new StartDetached());
    lead(a, x);
    awaitResult(a, ROWS, "2");
    assertThat(ReplacementPaths.of(a.config).quarantineDirectory()).isNotEmptyDirectory();
    awaitQuiet();

    writeSegment(x);
    writeSegment(x);
    cloneCommand = Optional.of("cp -a " + backup.config.dataDir() + "/. %d");
    fromArchive = true;
    TestServer third = cluster.server("third");
    formSite(List.of(third));
    cloneFrom(third, "");
    eventually(() -> assertThat(third.standby().end().timeline().number()).isEqualTo(13));

    PlainServer restored = backup.byHand();
    Files.writeString(
        backup.config.directory().autoConfFile(),
        "port = %d\narchive_mode = off\nrestore_command = 'cp %s/%%f %%p'\n"
            .formatted(backup.config.listen().port(), archive));
    restored.pgCtl("start");
    awaitResult(backup, ROWS, "4");
  }

  @Test
  void theLeaderReportsTheSettingsThatOnlyItsSourceHas() throws Exception {
    startSites();
    parameters.put("wal_level", "logical");
    parameters.put("shared_preload_libraries", "auto_explain, pg_stat_statements");
    hba = List.of("host all old all scram-sha-256", "host all new all scram-sha-256");
    a.does(new Stop());
    formSite(List.of(a), x);
    a.does(new StartDetached());
    promote(a, 3);
    parameters.clear();
    parameters.put("shared_preload_libraries", "auto_explain");
    hba = hba.subList(0, 1);
    x.does(new Stop());
    formSite(List.of(x), a);
    x.does(new StartDetached());

    lead(x, a);

    eventually(() ->
        assertThat(x.details().getMissingSourceSettingsMap())
            .isEqualTo(
                Map.of(
                    "archive_mode", "on",
                    "wal_level", "logical",
                    "shared_preload_libraries", "pg_stat_statements",
                    "hba", "host all new all scram-sha-256")));

    // In a disaster, the operator makes up for one of them.
    a.does(new Stop());
    x.execute("alter system set shared_preload_libraries = auto_explain, pg_stat_statements");
    x.does(new Stop());
    x.does(new StartDetached());
    eventually(() ->
        assertThat(x.details().getMissingSourceSettingsMap())
            .containsOnlyKeys("archive_mode", "wal_level", "hba"));
  }

  @Test
  void withoutItsSourceTheLeaderTakesOnlyItsOwnHistoryFromTheArchive() throws Exception {
    startSites();
    lead(x, a);
    a.execute("insert into public.t values (1)");
    awaitResult(x, ROWS, "2");
    detach(x);
    Path first = archive.resolve(writeSegment(a));
    Path last = archive.resolve(writeSegment(a));
    eventually(() -> assertThat(last).exists());
    a.does(new Stop());
    awaitArchive(Archive.NEWER_WAL);

    byte[] own = Files.readAllBytes(first);
    byte[] twin = own.clone();
    twin[100]++;
    Files.move(Files.write(archive.resolve("new"), twin), first, StandardCopyOption.ATOMIC_MOVE);
    awaitArchive(Archive.NOTHING_NEWER);

    // A restore of last month does not hide the newer WAL.
    Path history = archive.resolve(HistoryFiles.fileName(3));
    String ancestry = Files.readString(archive.resolve(HistoryFiles.fileName(2)));
    Lsn earlier = x.standby().lineage().branches().getLast().lsn();
    Files.writeString(history, ancestry + "2\t%s\trestored\n".formatted(earlier));
    Files.write(first, own);
    awaitArchive(Archive.NEWER_WAL);

    // Neither it nor an unused number hides a later timeline.
    Path later = archive.resolve(HistoryFiles.fileName(5));
    Files.writeString(later, ancestry + "2\t1/0\trestored\n");
    Path unused =
        Files.writeString(archive.resolve(HistoryFiles.fileName(4)), HistoryFiles.NEUTRAL);
    awaitArchive(Archive.LATER_TIMELINE);
    Files.delete(unused);
    Files.delete(later);

    // A restored copy has begun a timeline, which PostgreSQL would follow.
    Files.writeString(history, ancestry + "2\t1/0\trestored\n");
    awaitArchive(Archive.LATER_TIMELINE);
    attach(x, Upstream.ARCHIVE, x.standby().lineage());
    awaitResult(x, ROWS, "4");
    awaitResult(
        x,
        "select max(wait_event) from pg_stat_activity where backend_type = 'startup'",
        "RecoveryRetrieveRetryInterval");
    assertThat(x.config.directory().historyFiles().exists(3)).isFalse();

    Files.delete(history);
    awaitArchive(Archive.NOTHING_NEWER);
    restoreCommand = Optional.of("exit 1 # as WAL-G does for any error: %f %p");
    formSite(List.of(x), a);
    x.local.setGoal(new Goal.FollowSource(List.of(a.address()), false));
    awaitArchive(Archive.NO_ANSWER);
  }

  private void awaitArchive(Archive found) {
    eventually(() -> assertThat(x.facts().source().map(ObservedSource::archive)).hasValue(found));
  }

  private TestServer backUp(TestServer primary) throws IOException {
    TestServer backup = cluster.server("backup");
    backup
        .byHand()
        .copyFrom(
            "host=%s port=%d user=primacy_replication password=pass:replication"
                .formatted("127.0.0.1", primary.config.listen().port()),
            "-Xnone");
    return backup;
  }

  @Test
  @Tag("nightly")
  void anArchiveAloneFeedsASiteAndCannotHoldUpItsPromotion() throws Exception {
    startSites();
    lead(x, a);
    cloneCommand = Optional.of("cp -a " + backUp(a).config.dataDir() + "/. %d");
    fromArchive = true;
    TestServer y = cluster.server("y");
    TestServer z = cluster.server("z");
    formSite(List.of(y, z));
    cloneFrom(y, "");
    y.local.setGoal(new Goal.FollowSource(List.of(), true));
    attach(y, Upstream.ARCHIVE, y.standby().lineage());
    writeSegment(a);
    awaitResult(y, ROWS, "2");
    cloneFrom(z, y.address());
    assertThat(z.details().getFindingsList())
        .noneMatch(one -> one.getName().equals("clone.command"));
    follow(z, "n2", y);
    moveWrites(x);
    writeSegment(x);
    awaitResult(z, ROWS, "3");
    eventually(() -> assertThat(z.details().getSourceLag().hasMillis()).isTrue());

    Path hangs = cluster.root().resolve("hangs");
    restoreCommand = Optional.of("touch " + hangs + "; sleep 100; cp %f %p");
    formSite(List.of(y, z));
    y.local.setGoal(new Goal.FollowSource(List.of(), true));
    eventually(() -> assertThat(hangs).exists());
    promote(y, 14);
  }

  @Test
  @Tag("nightly")
  void aLogicalFailoverSlotMovesToTheStandbyLeader() throws Exception {
    cluster.close();
    cluster = new TestCluster(TestPostgres.withFailoverSlots());
    createServers();
    parameters.put("wal_level", "logical");
    startSites();
    a.sql("select pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
    lead(x, a);
    awaitCopy(a, x);
    a.execute("insert into public.t values (42)");
    moveWrites(x);
    assertThat(consume(x)).contains(":42");
    lead(a, x);
    awaitCopy(x, a);
  }

  private void awaitCopy(TestServer primary, TestServer leader) {
    eventually(() -> {
      consume(primary);
      assertThat(
              leader.sql(
                  "select count(*) from pg_replication_slots where synced and not temporary"))
          .isEqualTo("1");
    });
  }

  private static String consume(TestServer primary) throws SQLException {
    return primary.sql(
        "select string_agg(data, ' ') from pg_logical_slot_get_changes('cdc', null, null)");
  }
}
