package dev.primacy.agent.replication.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.local.Application;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.HostDefect;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.monitor.ActivityInspector;
import dev.primacy.monitor.InventoryScan;
import dev.primacy.monitor.RecentInventory;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which activity is found on a real server before a switchover. */
@ExtendWith(OrdinaryUser.class)
class ActivityInspectorIT {

  private static final String NEEDS_ICU = "needs-icu";

  private TestCluster cluster;
  private TestServer a;

  @BeforeEach
  void begin(TestInfo test) throws IOException {
    cluster =
        new TestCluster(
            test.getTags().contains(NEEDS_ICU) ? TestPostgres.withIcu() : TestPostgres.selected());
    a = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  private static ServerActivity inspect(TestServer server) {
    return inspect(server, ActivityInspector.LONG_TRANSACTION_THRESHOLD);
  }

  private static ServerActivity inspect(TestServer server, Duration longAs) {
    return switch (new ActivityInspector(server.config, createInventory(server), longAs)
        .inspect()) {
      case ActivityInspector.Result.Found(var found) -> found.toBuilder().clearInventory().build();
      case ActivityInspector.Result.Failed(var reason) -> throw new AssertionError(reason);
    };
  }

  @Test
  void aQuietServerIsQuiet() {
    ServerActivity found = inspect(a);
    assertThat(inventory(a).getDefectsList()).isEmpty();
    assertThat(found).isEqualTo(ServerActivity.getDefaultInstance());
  }

  @Test
  void standbysAreInspectedToo() throws IOException {
    assertThat(inspect(cluster.standby("b", a, 11))).isEqualTo(ServerActivity.getDefaultInstance());
  }

  @Test
  void anUnreachableServerIsReportedInTime() throws Exception {
    a.signalAll(Libc.SIGSTOP);
    try {
      long began = System.nanoTime();
      assertThat(new ActivityInspector(a.config, createInventory(a)).inspect())
          .isInstanceOf(ActivityInspector.Result.Failed.class);
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(4));
    } finally {
      a.signalAll(Libc.SIGCONT);
    }
  }

  @Test
  void preparedTransactionsAndPhysicalSlotsAreCounted() throws Exception {
    a.stopCleanly();
    a.parameter("max_prepared_transactions", "5");
    a.parameter("wal_level", "logical");
    startAsPrimary();
    try (SuperuserSession session = a.session()) {
      session.execute("create table public.t (i int)");
      session.execute("select pg_create_logical_replication_slot('cdc', 'test_decoding')");
      session.execute("select pg_create_physical_replication_slot('backup')");
      session.execute(
          "select pg_create_physical_replication_slot('" + SlotNames.CLONE_PREFIX + "1')");
      session.execute("begin; insert into public.t values (1); prepare transaction 'one'");
    }
    ServerActivity found = inspect(a);
    assertThat(found.getPreparedTransactions()).isEqualTo(1);
    assertThat(found.getReplicationSlotsList()).containsExactly("backup");
  }

  private void startAsPrimary() throws Exception {
    a.config.directory().removeStandbySignal();
    a.byHand().pgCtl("start");
  }

  @ParameterizedTest
  @CsvSource({"daily, 0", CopySource.CLONE_LABEL + ", 1"})
  @Tag("version-dependent")
  void aBackupIsSeenWhileItRuns(String label, long clones) throws Exception {
    Path copy = cluster.root().resolve("copy");
    ProgramRunner command =
        new ProgramRunner(
            List.of(
                a.config.binaryPath("pg_basebackup").toString(),
                "--host=127.0.0.1",
                "--port=" + a.config.listen().port(),
                "--username=" + a.config.replication().user(),
                "--pgdata=" + copy,
                "--label=" + label,
                "--max-rate=32k",
                "--checkpoint=fast"));
    Process backup =
        command
            .withEnvironment(Map.of("PGPASSFILE", a.config.passFile().toString()))
            .start(cluster.root().resolve("log"));
    try {
      TestCluster.await().until(() -> inspect(a).getBackups() == 1);
      assertThat(inspect(a).getClones()).isEqualTo(clones);
    } finally {
      backup.destroyForcibly();
    }
  }

  @Test
  void aBackupThatCopiesTheFilesItselfIsSeenByItsSession() throws Exception {
    try (SuperuserSession session = a.session()) {
      String start = "select pg_backup_start('test', true)";
      session.execute(start);
      assertThat(inspect(a).getBackups()).as("the agent's own spread checkpoint").isZero();
      session.execute("select pg_backup_stop(false); set application_name = 'script'");
      session.execute(start);
      assertThat(inspect(a).getBackups()).isEqualTo(1);
      session.execute("set application_name = 'pgBackRest [backup]'");
      assertThat(inspect(a).getBackups()).isEqualTo(1);
    }
  }

  @Test
  void aTransactionIsLongOnlyAfterAMinute() throws Exception {
    try (SuperuserSession session = a.session()) {
      session.execute("set application_name = 'report'");
      session.execute("begin");
      assertThat(inspect(a).getLongTransactions()).isZero();
      ServerActivity found = inspect(a, Duration.ZERO);
      assertThat(found.getLongTransactions()).isEqualTo(1);
      assertThat(found.getOldestTransactionMillis()).isPositive();
    }
    assertThat(inspect(a, Duration.ZERO).getLongTransactions()).isZero();
  }

  @Test
  void anApplicationCanNeitherHideNorFakeAnythingByItsName() throws Exception {
    try (Application application = new Application()) {
      Queries.execute(application.connect(a), "begin");
      Queries.execute(application.connect(a), "set application_name = 'pgBackRest [backup]'");
      ServerActivity found = inspect(a, Duration.ZERO);
      assertThat(found.getLongTransactions()).isEqualTo(1);
      assertThat(found.getBackups()).isZero();
    }
  }

  /** Both servers share one host, so the catalogs are made to name what it lacks. */
  @Test
  void findsWhatApplicationsWouldLackInEveryDatabase() throws Exception {
    String odd = "a/b?user=x +";
    a.execute(
        "create database shop",
        "update pg_database set datcollate = 'xx_XX' where datname = 'shop'",
        "create database \"" + odd + "\"");
    try (SuperuserSession session = SuperuserSession.open(a.config, odd, TestServer.WAIT_TIMEOUT)) {
      session.execute(
          """
          create collation public."o'dd?" (locale = 'C');
          create unlogged table public.cart (name text collate public."o'dd?");
          insert into public.cart values ('one');
          update pg_collation set collcollate = 'xx_XX', collctype = 'xx_XX' where oid >= 16384;
          create extension hstore schema public;
          update pg_proc set probin = '$libdir/gone' where proname = 'akeys'
          """);
      TestServer b = cluster.standby("b", a, 11);
      session.execute("begin; lock table public.cart");

      assertThat(inventory(a).getUnloggedList()).containsExactly(odd + ".public.cart (8 kB)");
      assertThat(inventory(b).getDefectsList())
          .map(HostDefect::getSubject)
          .satisfiesExactly(
              library -> assertThat(library).isEqualTo("the library $libdir/gone"),
              collation -> assertThat(collation).contains("collation", "o'dd?"),
              database -> assertThat(database).contains("database shop with the locale xx_XX"));
    }
    a.execute("drop database \"" + odd + "\"", "create database another");
  }

  @Test
  @Tag(NEEDS_ICU)
  void comparesCollationsWithTheRecordedVersionsAndNamesAFixThatWorks() throws Exception {
    a.execute(
        "create database \"Shop\" template template0 encoding 'UTF8' locale_provider icu icu_locale 'en' collation_version '1.0'");
    try (SuperuserSession session =
        SuperuserSession.open(a.config, "Shop", TestServer.WAIT_TIMEOUT)) {
      session.execute(
          """
          create collation public.german (provider = icu, locale = 'de', version = '2.0');
          create collation public.unused (provider = icu, locale = 'fr', version = '2.0');
          create table public.names (name text collate public.german primary key)
          """);
      List<HostDefect> found = inventory(a).getDefectsList();
      assertThat(found)
          .map(HostDefect::getSubject)
          .satisfiesExactly(
              database -> assertThat(database).contains("Shop", "instead of 1.0"),
              collation -> assertThat(collation).contains("Shop.public.german", "instead of 2.0"));
      for (HostDefect defect : found) {
        for (String statement : defect.getFix().replace("in \"Shop\": ", "").split(";", -1)) {
          session.execute(statement);
        }
      }
    }
    assertThat(inventory(a).getDefectsList()).isEmpty();
  }

  @Test
  @Tag(NEEDS_ICU)
  void aDefectBehindManyOthersStillTellsTwoHostsApart() throws Exception {
    a.execute(
        """
        do $$ begin for i in 100..159 loop
          execute format('create collation public.c%s (provider = icu, locale = "de", version = %L)', i, repeat('x', 5000));
          execute format('create unlogged table public.t%s (t varchar(1) collate public.c%1$s)', i);
        end loop; end $$
        """);
    ServerInventory before = inventory(a);
    a.execute("update pg_collation set collversion = 'other' where collname = 'c159'");

    assertThat(inventory(a).equals(before)).isFalse();
    assertThat(before.getSerializedSize()).isLessThan(20_000);
    assertThat(before.getDefectsList().getLast().getSubject()).startsWith("10 more");
    assertThat(before.getUnloggedList()).endsWith("50 more");
  }

  @Test
  void listsWhatAnOperatorHasAlteredButNoTextThatMayBeASecret() throws Exception {
    a.execute(
        "alter system set work_mem = '77MB'",
        "alter system set archive_command = 'push secret'",
        "set my.pin = 0",
        "alter system set my.pin = 'secret'");
    ServerInventory found = inventory(a);

    assertThat(found.getAlteredSettingsList())
        .containsExactly("archive_command", "my.pin", "work_mem");
    assertThat(found.getFileSettingsMap()).containsEntry("work_mem", "77MB");
    assertThat(found.toString()).doesNotContain("secret");
  }

  /** The lock stands for a large catalog. An overloaded machine may need several attempts. */
  @Test
  void oneSlowStatementMayUseTheTimeOfTheWholeVisit() throws Exception {
    String hasWaited =
        "select exists (select from pg_stat_activity where wait_event = 'relation' and query_start < now() - interval '1.2 s')";
    try (SuperuserSession session =
        SuperuserSession.open(a.config, "template1", TestServer.WAIT_TIMEOUT)) {
      TestCluster.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            session.execute("begin; lock pg_extension");
            var scan = CompletableFuture.supplyAsync(InventoryScan.createScanner(a.config));
            TestCluster.await().until(() -> scan.isDone() || a.sql(hasWaited).equals("t"));
            session.execute("commit");
            return scan.join().filter(found -> !found.getIncomplete()).isPresent();
          });
    }
  }

  @Test
  void noAnswerOfTheServerFillsTheHeap() throws Exception {
    try (SuperuserSession session = a.session();
        Statement statement = session.connection().createStatement()) {
      statement.execute("do $$ begin for i in 1..1000 loop raise info 'x'; end loop; end $$");
      assertThat((Iterable<Throwable>) statement.getWarnings()).hasSizeBetween(1, 20);
      statement.execute("do $$ begin raise warning '%', repeat('ä', 3000000); end $$");
      assertThat(statement.getWarnings().getMessage()).startsWith("ää").hasSizeLessThan(5000);
      assertThatThrownBy(() -> statement.execute("select repeat('x', 3000000)::int"))
          .hasFieldOrPropertyWithValue("SQLState", "22P02")
          .message()
          .hasSizeLessThan(5000);
      for (int i = 0; i < 10; i++) {
        statement.execute("select repeat('x', 1000000)");
      }
    }
    for (String large : List.of("repeat('x', 9000000)", "generate_series(1, 100000)")) {
      try (SuperuserSession session = a.session()) {
        assertThatThrownBy(() -> session.query("select " + large, _ -> true))
            .rootCause()
            .hasMessageContaining("more than 4 MB");
      }
    }
  }

  private static RecentInventory createInventory(TestServer server) {
    return new RecentInventory(InventoryScan.createScanner(server.config), () -> {});
  }

  private static ServerInventory inventory(TestServer server) {
    return TestCluster.await()
        .until(
            InventoryScan.createScanner(server.config)::get,
            found -> found.filter(f -> !f.getIncomplete()).isPresent())
        .orElseThrow();
  }
}
