package dev.primacy.agent.archive.verify;

import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_CANCELLED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_FAILED;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_RUNNING;
import static dev.primacy.api.v1.VerificationPhase.VERIFICATION_PHASE_SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.Verification;
import dev.primacy.core.VersionedBinaries;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies a real backup and archive, with each fault that would spoil a restore. */
@ExtendWith(OrdinaryUser.class)
class BackupVerifierIT {

  private TestCluster cluster;
  private TestServer a;
  private Path root;
  private Path copy;
  private BackupVerifier verifier;
  private volatile TestServer primary;
  private volatile String verifyCommand = "";
  private volatile String restoreCommand = "";
  private volatile Duration delay = Duration.ofMinutes(1);
  private volatile long free = Long.MAX_VALUE;
  private volatile Path programs;
  private long systemId;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    root = cluster.root();
    a = cluster.primary("a");
    primary = a;
    programs = a.config.binDir();
    Files.createDirectory(root.resolve("archive"));
    archive(a);
    a.config.directory().removeStandbySignal();
    a.restartByHand();
    systemId = Long.parseLong(a.sql("select system_identifier from pg_control_system()"));
    verifyCommand = "cp -a " + root + "/backup/. %d";
    restoreCommand = "cp " + root + "/archive/%f %p";
    copy = BackupVerifier.resolveCopyDirectory(root, new ClusterId("main"), a.node);
    verifier = newAgent();
  }

  @AfterEach
  void end() throws IOException {
    verifier.close();
    cluster.close();
  }

  private void archive(TestServer server) throws IOException {
    server.parameter("archive_mode", "on");
    server.parameter(
        "archive_command",
        "cp --sparse=always %%p %1$s/draft$$ && mv %1$s/draft$$ %1$s/archive/%%f".formatted(root));
  }

  private BackupVerifier newAgent() {
    return new BackupVerifier(
        new BackupVerifier.Host(
            this::config, copy, () -> Address.parse(primary.address()), _ -> free));
  }

  private LocalServerSettings config() {
    var backup =
        new BackupSettings(
            Optional.of(restoreCommand), delay, Optional.of(verifyCommand), Optional.empty());
    var none = PostgresConfiguration.NONE;
    var postgres =
        new PostgresConfiguration(
            none.parameters(), none.hba(), none.ident(), none.initdb(), backup, none.cloning());
    var c = a.config;
    return TestServer.changed(c, programs, c.walDir(), c.alsoListen(), c.cluster(), c.times())
        .withClusterConfiguration(
            new ClusterConfiguration(1, ClusterConfiguration.DEFAULT.policy(), postgres));
  }

  @Test
  void followsAChangeOfPrimaryAndIgnoresAllRestoredSettings() throws Exception {
    verifier.close();
    // As on a mount point.
    copy = ReplacementPaths.of(a.config).workDirectory().resolve(copy.getFileName());
    verifier = newAgent();
    TestServer b = cluster.detached("b");
    archive(b);
    b.does(new LocalEffect.Stop());
    b.does(new LocalEffect.StartDetached());
    TestCluster.attach(b, a, 101);
    backUp("");
    shell(
        """
        mkdir live
        rm -r backup/pg_wal
        ln -s "$PWD/live" backup/pg_wal
        cp a/data/postmaster.pid backup
        touch backup/standby.signal backup/promote
        tee -a backup/postgresql.conf >>backup/postgresql.auto.conf <<END
        shared_buffers = 7TB
        archive_mode = always
        logging_collector = on
        log_directory = '$PWD/live'
        END
        """);
    String plain = verifyCommand;
    verifyCommand =
        "cd %s; touch held; while [ -e held ]; do sleep 0.05; done; %s".formatted(root, plain);
    start();
    TestCluster.await().until(() -> Files.exists(root.resolve("held")));
    a.stopCleanly();
    b.does(new LocalEffect.Detach());
    b.does(
        new LocalEffect.Promote(
            new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    primary = b;
    Files.delete(root.resolve("held"));

    Verification run = result();
    assertThat(run.getPhase()).as("%s", run).isEqualTo(VERIFICATION_PHASE_SUCCEEDED);
    assertThat(run.getWalFile()).startsWith("00000002");
    assertThat(b.sql("select pg_xact_status('%d')".formatted(run.getTransaction())))
        .isEqualTo("committed");
    assertThat(root.resolve("live")).isEmptyDirectory();

    verifyCommand = plain;
    shell("rm archive/00000002.history");
    failsWith("it lacks 00000002.history");
    verifier.close();
    verifier = newAgent();
    assertThat(verifier.known().getLastSuccess()).isEqualTo(run);
    assertThat(verifier.known().getLastFailure().getMessage()).contains("hole");
  }

  @Test
  void namesWhatWouldSpoilARestore() throws Exception {
    programs = VersionedBinaries.create(root, "20.0");
    failsWith("has PostgreSQL 20, but Primacy is tested");
    programs = a.config.binDir();
    failsWith("no backup was restored: backup.verify_command failed with exit code 1");
    assertThat(verifier.known().getOwn().getOutput()).contains("/backup/");
    assertThat(verifier.known().getLastFailure().toString()).doesNotContain("/backup/");

    backUp("");
    systemId++;
    failsWith("the backup is of another cluster");
    systemId--;

    String position = a.sql("select pg_create_restore_point('fork')");
    String file = a.sql("select pg_walfile_name('%s')".formatted(position));
    Files.writeString(root.resolve("archive/00000002.history"), "1\t" + position + "\ta restore\n");
    failsWith("it follows timeline 2 of the archive");

    shell(
        "rm archive/00000002.history; dd if=/dev/zero bs=8k count=1 conv=notrunc of=archive/"
            + file);
    failsWith(file + " in the archive is damaged");

    shell("rm archive/" + file);
    failsWith("the archive has a hole: it lacks " + file);

    shell("rm -r archive");
    a.execute("select pg_create_restore_point('more')", "select pg_switch_wal()");
    TestCluster.await()
        .until(() -> a.sql("select failed_count > 0 from pg_stat_archiver").equals("t"));
    delay = Duration.ofMillis(1);
    failsWith("the primary fails to archive");
  }

  @Test
  void writesIntoNoLiveTablespace() throws Exception {
    createTablespace("early");
    backUp("-T $PWD/early=$PWD/saved");
    String plain = verifyCommand;
    failsWith("it could overwrite the live tablespaces");

    verifyCommand = plain + " # %t";
    failsWith("is missing or outside the scratch directory");

    verifyCommand = "cp -al " + root + "/backup/. %d # %t";
    failsWith("it consists of links");

    // With this map, PostgreSQL would point the link to a directory without the tablespace.
    shell("mkdir live; echo $(ls backup/pg_tblspc) $PWD/live >backup/tablespace_map");
    verifyCommand = plain + "; cp -a " + root + "/saved %t; ln -sfn %t/saved %d/pg_tblspc/*";
    a.execute("create table public.first tablespace early as select 1");
    start();
    assertThat(result().getMessage()).isEmpty();
    assertThat(root.resolve("live")).isEmptyDirectory();

    createTablespace("late");
    a.execute("create table public.second tablespace late as select 1");
    failsWith("a tablespace was created after the backup");
    assertThat(a.sql("select count(*) from public.first, public.second")).isEqualTo("1");
  }

  @Test
  void endsItsProcessesBeforeTheDiskIsFullAndWhenCancelled() throws Exception {
    backUp("");
    free = 1 << 20;
    failsWith("nothing was restored: the copy needs about");

    free = Long.MAX_VALUE;
    String plain = verifyCommand;
    String hang = "echo $$ >%1$s/new; mv %1$s/new %1$s/pid; exec sleep 600".formatted(root);
    verifyCommand = hang;
    start();
    int restore = hangingProcess();
    free = 0;
    assertThat(result().getMessage()).contains("stopped before it filled the disk");
    awaitEnd(restore);

    free = Long.MAX_VALUE;
    verifyCommand = plain;
    String working = restoreCommand;
    restoreCommand = "case %p in *RECOVERYXLOG) " + hang + ";; esac; " + working;
    long id = start();
    int fetch = hangingProcess();
    List<String> pidFile = Files.readAllLines(copy.resolve("data/postmaster.pid"));
    assertThat(pidFile.get(5)).as("its TCP address").isEmpty();
    assertThat(a.isPrimary()).isTrue();
    start();
    assertThat(verifier.known().getOwn().getId()).as("one at a time").isEqualTo(id);
    verifier.cancel(id);
    assertThat(result().getPhase()).isEqualTo(VERIFICATION_PHASE_CANCELLED);
    assertThat(verifier.known().getLastFailure().getId()).isLessThan(id);
    awaitEnd(fetch);
    awaitEnd(Integer.parseInt(pidFile.getFirst()));
  }

  @Test
  void restoresAnIsolatedCopyWithTheTableThatWasAboutToBeDropped() throws Exception {
    Instant beforeBackup = readClock();
    backUp("");
    Instant afterBackup = readClock();
    shell("echo \"shared_preload_libraries = 'missing'\" >>backup/postgresql.conf");
    a.execute("create table public.precious as select 'good' as value");
    TestCluster.await().until(() -> readClock().isAfter(afterBackup.plusSeconds(1)));
    Instant time = readClock();
    a.execute("drop table public.precious");
    Path place = root.resolve("primacy-copy-a");
    var restored =
        new PointInTimeCopy(
            new BackupVerifier.Host(
                this::config, place, () -> Address.parse(a.address()), _ -> free));
    try {
      free = 1 << 20;
      refuses(restored, time, true, "nothing was restored: the copy needs about");
      free = Long.MAX_VALUE;
      refuses(restored, beforeBackup, true, "the restored backup ended after that time");
      refuses(restored, readClock(), false, "is not in the archive");

      // Another restored server has archived a timeline that leaves this history too early.
      Files.writeString(root.resolve("archive/00000002.history"), "1\t0/1000000\ta restore\n");
      assertThat(restored.create(time, false, () -> false, (_, _) -> {}).orElseThrow())
          .isBetween(afterBackup, time);
      restored.remove();
      assertThat(restored.create(time, true, () -> false, (_, _) -> {}).orElseThrow())
          .isBetween(afterBackup, time);
      assertThat(restored.acceptsSessions()).isTrue();
      shell(
          """
          %s -h %s -p 5432 -U %s -d %s -XAt -c 'table public.precious' -c 'show archive_mode' \\
            -c 'show max_worker_processes' -c 'show listen_addresses' -c 'show transaction_read_only' >answer
          """
              .formatted(
                  a.config.binaryPath("psql"),
                  place,
                  a.config.admin().user(),
                  a.config.admin().database()));
      assertThat(root.resolve("answer")).hasContent("good\noff\n0\n\non\n");
      int server = Postmaster.of(place.resolve("data")).orElseThrow().pid();
      restored.remove();
      awaitEnd(server);
      assertThat(place).doesNotExist();
      assertThat(root.resolve("archive")).isDirectoryNotContaining("glob:**/00000003*");

      Files.createSymbolicLink(Files.createDirectory(place).resolve("data"), a.config.dataDir());
      int live = Postmaster.of(a.config.dataDir()).orElseThrow().pid();
      restored.remove();
      assertThat(Postmaster.of(a.config.dataDir()).filter(Postmaster::isAlive).map(Postmaster::pid))
          .contains(live);

      restoreCommand = "false";
      delay = Duration.ofMillis(1);
      refuses(restored, time, true, "the archive may end before that time");
      assertThat(place.resolve("data")).isEmptyDirectory();
    } finally {
      restored.remove();
    }
  }

  private Instant readClock() throws Exception {
    return Instant.EPOCH.plus(
        Long.parseLong(a.sql("select (extract(epoch from clock_timestamp()) * 1000000)::bigint")),
        ChronoUnit.MICROS);
  }

  private static void refuses(
      PointInTimeCopy restored, Instant time, boolean checksArchive, String message) {
    assertThatThrownBy(() -> restored.create(time, checksArchive, () -> false, (_, _) -> {}))
        .hasMessageContaining(message);
  }

  private int hangingProcess() throws IOException {
    Path file = root.resolve("pid");
    TestCluster.await().until(() -> Files.exists(file));
    int pid = Integer.parseInt(Files.readString(file).strip());
    Files.delete(file);
    return pid;
  }

  private static void awaitEnd(int pid) {
    TestCluster.await()
        .until(() -> RunningProcesses.find(pid).filter(process -> !process.isZombie()).isEmpty());
  }

  private void createTablespace(String name) throws Exception {
    a.execute(
        "create tablespace %s location '%s'"
            .formatted(name, Files.createDirectory(root.resolve(name))));
  }

  private void backUp(String options) {
    shell(
        "PGPASSFILE=%s %s -h 127.0.0.1 -p %d -U %s -D backup -c fast --no-sync --no-manifest %s"
            .formatted(
                a.config.passFile(),
                a.config.binaryPath("pg_basebackup"),
                a.config.listen().port(),
                a.config.replication().user(),
                options));
  }

  private void shell(String commands) {
    assertThat(
            ProgramRunner.run(
                    List.of("sh", "-ec", "cd " + root + "\n" + commands), "", Duration.ofMinutes(1))
                .failure())
        .isEmpty();
  }

  private long start() {
    long id = cluster.number();
    verifier.start(Verification.newBuilder().setId(id).setNode("a").setSystemId(systemId).build());
    return id;
  }

  private Verification result() {
    TestCluster.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> verifier.known().getOwn().getPhase() != VERIFICATION_PHASE_RUNNING);
    assertThat(copy).doesNotExist();
    return verifier.known().getOwn();
  }

  private void failsWith(String message) {
    start();
    Verification run = result();
    assertThat(run.getMessage()).as("%s", run).contains(message);
    assertThat(run.getPhase()).isEqualTo(VERIFICATION_PHASE_FAILED);
  }
}
