package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.primacy.agent.local.Application;
import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.RejoinFixture;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a rebuild ends, and keeps its finished work, while its source is full, writes much or
 * is replaced. A program that waits for a file stands for hours of work.
 */
@ExtendWith(OrdinaryUser.class)
class BusySourceIT extends RejoinFixture {
  private static final ExecutorService THREADS = Executors.newVirtualThreadPerTaskExecutor();
  private static final String WRITE = "select pg_logical_emit_message(true, 'test', '')";

  private static final String COUNT_CLONE_SLOTS =
      "select count(*) from pg_replication_slots where slot_name ~ 'clone'";

  @Test
  @Tag("version-dependent")
  void aNodeIsClonedIfCommitsWaitForItAndClientsUseAllConnections() throws Exception {
    LocalServerSettings.Times t = a.config.times();
    a.restartAgent(
        parted.with(
            a.config.binDir(),
            new LocalServerSettings.Times(
                t.observation(),
                t.effect(),
                t.immediate(),
                Duration.ofSeconds(3),
                t.bootstrap(),
                TestServer.WAIT_TIMEOUT)));
    b.does(new LoadRule(13, DurabilityRule.anyOf(1, List.of(a.grant(42)))));
    try (Application application = new Application()) {
      application.takeAllConnections(b);

      a.refuses(new Rewind(b.address(), 41));
      assertThat(a.facts().describeTrouble().orElseThrow()).contains("all connections");
      assertThat(a.facts().rebuild().rewindPending()).isFalse();
      a.does(new Clone(b.address(), 41));
      parted.follows();
    }
  }

  @Test
  void aFinishedRewindOutlastsAChangeOfPrimary() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    interruptRewindAtItsFetchOfWal();

    switchOver(c);
    a.does(new Rewind(c.address(), 41));

    assertThat(a.config.dataDir().resolve("base/mark")).exists();
    follows(c);
  }

  @Test
  void aFinishedRewindOutlastsARefusedFetchOfItsWal() throws Exception {
    String script =
        """
        touch "${1#--directory=}/../../base/mark"
        echo 'pg_receivewal: error: connection to server failed: too many clients' >&2; exit 1
        """;
    a.restartAgent(parted.withProgram("pg_receivewal", script));

    a.does(new Rewind(b.address(), 41));

    assertThat(a.config.dataDir().resolve("base/mark")).exists();
    parted.follows();
  }

  @Test
  void aFinishedRewindOutlastsAKillOfItsReplay() throws Exception {
    limitSlots(b);
    writeSegments(b, 6);
    String script =
        """
        case "$*" in *primacy_rebuild*) [ ! -e %s ] && touch "$2/base/mark" && kill -KILL $$;; esac
        exec "$REAL" "$@"
        """
            .formatted(file("enough"));
    a.restartAgent(parted.withProgram("postgres", script));

    for (int attempt = 0; attempt < 4; attempt++) {
      a.refuses(new Rewind(b.address(), 41));
      assertThat(a.facts().rebuild().rewindPending()).isTrue();
    }
    Files.createFile(file("enough"));
    a.does(new Rewind(b.address(), 41));

    assertThat(a.config.dataDir().resolve("base/mark")).exists();
    parted.follows();
  }

  @Test
  void aCopyOfAStandbyOutlastsAnErrorOfThisHost() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    String script =
        """
        mkdir %s 2>/dev/null && kill -KILL $$
        exec "$REAL" "$@"
        """
            .formatted(file("once"));
    a.restartAgent(parted.withProgram("pg_verifybackup", script));
    CloneOptions fromStandby = new CloneOptions(false, false, List.of(c.address()));
    a.local.setGoal(new Goal.Rebuild(41, b.address(), 0, true, fromStandby));

    a.refuses(new Clone(b.address(), 41));
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("by signal 9");
    a.does(new Clone(b.address(), 41));

    assertThat(a.config.dataDir().resolve("backup_label")).content().contains("FROM: standby");
    parted.follows();
  }

  /** Cancels a rewind after {@code pg_rewind} has ended. Another one would delete the mark. */
  private void interruptRewindAtItsFetchOfWal() throws Exception {
    String script =
        """
        if mkdir %s 2>/dev/null; then touch "${1#--directory=}/../../base/mark" %s; exec sleep 60; fi
        exec "$REAL" "$@"
        """
            .formatted(file("once"), file("fetches"));
    a.restartAgent(parted.withProgram("pg_receivewal", script));
    Future<Boolean> rewound = begin(new Rewind(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(file("fetches")));
    a.local.cancelEffect();
    assertThat(rewound.get()).isFalse();
  }

  @Test
  void aFinishedRewindIsRepeatedIfAFailoverHasLostWhatItCopied() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    c.does(new Detach());
    b.execute("insert into public.t values (7)", "checkpoint");
    interruptRewindAtItsFetchOfWal();
    b.kill();
    c.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));
    b.does(new Rewind(c.address(), 23));
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    a.refuses(new Rewind(c.address(), 41));

    assertThat(a.facts().describeTrouble().orElseThrow()).contains("not in the primary's history");
    a.does(new Rewind(c.address(), 41));
    follows(c);
  }

  @Test
  @Tag("version-dependent")
  void aCopyDoesNotReplayReceivedWalThatAFailoverHasLost() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    Future<Boolean> cloned = beginCloneWithSlowVerification();
    b.execute(WRITE);
    detachAtTheEndOfWal(c);
    b.execute("insert into public.t values (7)");
    writeSegments(b, 2);
    awaitSlotNearEnd(b);
    String label = cancel(cloned);

    failOverTo(c);
    a.does(new Clone(c.address(), 41));

    assertThat(a.config.dataDir().resolve("backup_label.old")).hasContent(label);
    follows(c);
  }

  /** Its files may have pages that no WAL of the new primary explains. */
  @Test
  void aCopyWhoseEndAFailoverHasLostIsMadeAgain() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    detachAtTheEndOfWal(c);
    b.execute("insert into public.t values (7)");
    interruptVerificationOfClone();

    failOverTo(c);
    a.refuses(new Clone(c.address(), 41));
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("not in the primary's history");

    a.does(new Clone(c.address(), 41));
    follows(c);
  }

  @Test
  void noCommitWaitsForACopyThatCatchesUpOrReliesOnIt() throws Exception {
    b.execute(
        "alter system set log_replication_commands = on",
        "alter system set log_line_prefix = '%a '");
    limitSlots(b);
    writeSegments(b, 6);

    a.does(new Rewind(b.address(), 41));

    assertThat(b.log())
        .contains(
            CatchUpServer.APPLICATION_NAME
                + " LOG:  received replication command: START_REPLICATION");
    assertThat(a.config.directory().readAutoConf().getValue("primary_conninfo")).hasValue("");
    parted.follows();
  }

  @ParameterizedTest
  @ValueSource(strings = {"pg_basebackup", "pg_verifybackup", "pg_rewind", "pg_receivewal"})
  void aCopyingProgramEndsWithItsAgent(String program) throws Exception {
    // ProgramRunnerTest shows that such a group of processes ends with its parent.
    String script =
        "[ $(ps -o sid= $$) = $$ ] && touch %s; exec \"$REAL\" \"$@\"".formatted(file("watched"));
    a.restartAgent(parted.withProgram(program, script));

    a.does(program.endsWith("backup") ? new Clone(b.address(), 41) : new Rewind(b.address(), 41));

    assertThat(file("watched")).exists();
  }

  @Test
  void thePrimaryKeepsNoWalWhileAStandbyIsCopied() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    String script =
        "touch %s; until [ -e %s ]; do sleep 0.02; done; exec \"$REAL\" \"$@\""
            .formatted(file("copies"), file("enough"));
    try (LocalInstance instance = new LocalInstance(parted.withProgram("pg_basebackup", script))) {
      DataDirectoryCloner cloner =
          new DataDirectoryCloner(
              instance, new CloneSlots(instance::config), Address.parse(b.address()), 41, _ -> {});
      Future<EffectOutcome> copied =
          THREADS.submit(() ->
              cloner.copyFromStandby(c.config.listen(), Deadline.after(TestServer.WAIT_TIMEOUT)));
      TestCluster.await().until(() -> Files.exists(file("copies")));
      String slotsMeanwhile = b.sql(COUNT_CLONE_SLOTS);
      Files.createFile(file("enough"));

      assertThat(copied.get()).isEqualTo(EffectOutcome.DONE);
      assertThat(slotsMeanwhile).isEqualTo("0");
      assertThat(b.sql(COUNT_CLONE_SLOTS)).isEqualTo("1");
    }
  }

  @Test
  void aCopyOfAStandbyOutlastsALoginThatThePrimaryRefuses() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    String script =
        "\"$REAL\" \"$@\" && touch %s && until [ -e %s ]; do sleep 0.02; done"
            .formatted(file("copied"), file("enough"));
    try (LocalInstance instance = new LocalInstance(parted.withProgram("pg_basebackup", script))) {
      DataDirectoryCloner cloner =
          new DataDirectoryCloner(
              instance, new CloneSlots(instance::config), Address.parse(b.address()), 41, _ -> {});
      Future<EffectOutcome> copied =
          THREADS.submit(() ->
              cloner.copyFromStandby(c.config.listen(), Deadline.after(TestServer.WAIT_TIMEOUT)));
      TestCluster.await().until(() -> Files.exists(file("copied")));
      b.execute("alter role primacy_replication nologin");
      Files.createFile(file("enough"));

      assertThat(copied.get()).isInstanceOf(EffectOutcome.Failed.class);
      assertThat(cloner.findFinishedCopy()).isPresent();
    }
  }

  @Test
  void aFinishedCopyOutlastsAChangeOfPrimaryAndARestartOfTheAgent() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    String label = interruptVerificationOfClone();
    switchOver(c);
    a.restartAgent();
    a.does(new Clone(c.address(), 41));

    assertThat(a.config.dataDir().resolve("backup_label.old")).hasContent(label);
    follows(c);
  }

  @Test
  void aRestartedAgentPrefersItsFinishedCopyToARewind() throws Exception {
    String label = interruptVerificationOfClone();

    a.restartAgent();
    a.does(new StartDetached());
    a.does(new Rewind(b.address(), 41));

    assertThat(a.config.dataDir().resolve("backup_label")).hasContent(label);
    parted.follows();
  }

  @Test
  void aCopyThatACrashOrADeletionHasDamagedIsMadeAgain() throws Exception {
    DataDirectory copy = new DataDirectory(ReplacementPaths.of(a.config).cloneDirectory());
    try (LocalInstance instance = new LocalInstance(a.config)) {
      DataDirectoryCloner cloner =
          new DataDirectoryCloner(
              instance, new CloneSlots(instance::config), Address.parse(b.address()), 41, _ -> {});
      Deadline inTime = Deadline.after(TestServer.WAIT_TIMEOUT);
      assertThat(cloner.copyFromPrimary(inTime)).isEqualTo(EffectOutcome.DONE);
      // This deletion stops half-way.
      Path closed = copy.path().resolve("base");
      Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("r-x------"));
      assertThatIOException().isThrownBy(new CloneLeftovers(instance)::delete);
      Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("rwx------"));
      assertThat(AgentFile.FINISHED_COPY.pathIn(a.config)).doesNotExist();

      assertThat(cloner.copyFromPrimary(inTime)).isEqualTo(EffectOutcome.DONE);
    }
    Files.write(copy.controlFile(), new byte[0]);

    a.refuses(new Clone(b.address(), 41));
    a.does(new Clone(b.address(), 41));
    parted.follows();
  }

  @Test
  @Tag("version-dependent")
  void aCloneReceivesAndReplaysMoreWalThanItsSlotMayKeep() throws Exception {
    b.execute("alter system set wal_keep_size = 0");
    limitSlots(b);
    Future<Boolean> cloned = beginCloneWithSlowVerification();

    Lsn halfway = Lsn.ZERO;
    for (int round = 0; round < 2; round++) {
      halfway = b.primary().flushed();
      writeSegments(b, 4);
      awaitSlotNearEnd(b);
    }
    Files.createFile(file("enough"));

    assertThat(cloned.get()).isTrue();
    assertThat(readRedo().isAfter(halfway)).as("the next start has little to replay").isTrue();
    parted.follows();
  }

  @Test
  @Tag("version-dependent")
  void aRewindReplaysABacklogForWhichItsSlotWouldNotLastEvenIfItIsInterrupted() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    limitSlots(b);
    writeSegments(b, 6);
    interruptReplayOfRewind();
    // A power loss can leave such a file.
    Files.writeString(
        ReplacementPaths.of(a.config).rewindDirectory(41).resolve("postmaster.pid"), "");
    switchOver(c);
    limitSlots(c);
    writeSegments(c, 3);
    Lsn halfway = c.primary().flushed();
    writeSegments(c, 3);
    Future<Boolean> rewound = begin(new Rewind(c.address(), 41));
    awaitSlotNearEnd(c);
    Files.createFile(file("enough"));

    assertThat(rewound.get()).isTrue();

    assertThat(a.config.dataDir().resolve("base/mark")).exists();
    assertThat(a.config.dataDir().resolve("backup_label")).doesNotExist();
    assertThat(readRedo().isAfter(halfway)).isTrue();
    follows(c);
  }

  @Test
  @Tag("version-dependent")
  void aCloneWaitsForASpreadCheckpointOnlyIfItsCopyIsLongAndCommitsWouldStall() throws Exception {
    b.parameter("shared_buffers", "300MB");
    b.parameter("checkpoint_timeout", "1h");
    b.config.directory().removeStandbySignal();
    b.restartByHand();
    writeMuchWal(b);
    a.restartAgent(
        parted.withProgram("pg_basebackup", "echo \"$*\" >%s; exit 1".formatted(file("options"))));

    assertThat(readCloneOptionsWhileClientsCommit()).contains("--checkpoint=fast");

    try (var sparse = new RandomAccessFile(b.config.dataDir().resolve("base/1/1").toFile(), "rw")) {
      sparse.setLength(500L << 30);
    }
    assertThat(readCloneOptionsWhileClientsCommit())
        .contains("--checkpoint=spread", "--create-slot");

    a.refuses(new Clone(b.address(), 41));
    assertThat(file("options")).content().contains("--checkpoint=fast");
  }

  @Test
  void aCloneIsGivenUpOnlyAfterBaseBackupsThatHaveSentFiles() throws Exception {
    Path output = Files.writeString(file("output"), "too many connections\n");
    a.restartAgent(parted.withProgram("pg_basebackup", "cat %s; exit 1".formatted(output)));
    Clone clone = new Clone(b.address(), 41);
    a.refuses(clone);

    Files.writeString(output, "8/9 kB (88%), 0/1 tablespace\nchecksum mismatch\n");
    for (int backups = 0; backups < CloneAttempts.MAX_BASE_BACKUPS; backups++) {
      assertThat(a.local.hasExhaustedCloneRetries()).isFalse();
      a.refuses(clone);
    }

    Files.writeString(output, "another attempt\n");
    a.refuses(clone);
    assertThat(a.local.hasExhaustedCloneRetries()).isTrue();
    assertThat(a.facts().describeTrouble().orElseThrow())
        .contains("stopped retrying after 20 base backups", "checksum mismatch");
  }

  /** Only a rewind on PostgreSQL 15 needs that checkpoint. */
  @Test
  @Tag("version-dependent")
  void aRewindOfSmallDataDoesNotWaitForThePromotionsSpreadCheckpoint() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    c.parameter("shared_buffers", "300MB");
    c.parameter("checkpoint_timeout", "1h");
    c.parameter("max_wal_size", "100GB");
    c.restartByHand();
    // That checkpoint writes ten of these 4,500 pages a second.
    b.execute(
        "create table public.big with (fillfactor = 10) as select generate_series(1, 100000)");
    TestCluster.await().until(() -> c.sql("select to_regclass('public.big') is null").equals("f"));
    switchOver(c);
    writeMuchWal(c);

    Future<EffectOutcome> checkpoint =
        THREADS.submit(() ->
            new CopySource(a.config, c.config.listen())
                .runCheckpoint(Deadline.after(Duration.ofMinutes(1))));
    commitUntil(checkpoint, c);

    assertThat(checkpoint.get()).isEqualTo(EffectOutcome.DONE);
  }

  /** Writes more than 256 MB, so that the server seems to have many changed pages. */
  private static void writeMuchWal(TestServer primary) throws SQLException {
    for (int i = 0; i < 18; i++) {
      primary.execute(WRITE, "select pg_switch_wal()");
    }
  }

  private static void commitUntil(Future<?> end, TestServer primary) throws SQLException {
    try (SuperuserSession client = primary.session()) {
      while (!end.isDone()) {
        client.execute("select pg_current_xact_id(), pg_sleep(0.01)");
      }
    }
  }

  private String readCloneOptionsWhileClientsCommit() throws Exception {
    commitUntil(begin(new Clone(b.address(), 41)), b);
    return Files.readString(file("options"));
  }

  /** The verification waits for the file {@code enough}. */
  private Future<Boolean> beginCloneWithSlowVerification() throws Exception {
    String script =
        "touch %s; until [ -e %s ]; do sleep 0.02; done; exec \"$REAL\" \"$@\""
            .formatted(file("verifies"), file("enough"));
    a.restartAgent(parted.withProgram("pg_verifybackup", script));
    Future<Boolean> cloned = begin(new Clone(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(file("verifies")));
    return cloned;
  }

  /** Cancels a clone during its verification, and returns the copy's backup label. */
  private String cancel(Future<Boolean> cloned) throws Exception {
    String label =
        Files.readString(ReplacementPaths.of(a.config).cloneDirectory().resolve("backup_label"));
    a.local.cancelEffect();
    assertThat(cloned.get()).isFalse();
    Files.createFile(file("enough"));
    return label;
  }

  private String interruptVerificationOfClone() throws Exception {
    return cancel(beginCloneWithSlowVerification());
  }

  private void detachAtTheEndOfWal(TestServer standby) {
    Lsn written = b.primary().flushed();
    TestCluster.await().until(() -> !standby.standby().end().lsn().isBefore(written));
    standby.does(new Detach());
    TestCluster.await().until(() -> standby.standby().settled());
  }

  private void failOverTo(TestServer c) throws Exception {
    b.kill();
    c.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));
  }

  /**
   * Cancels a rewind when it begins to replay WAL, marks its data, and restarts the agent. The next
   * replay waits for the file {@code enough}.
   */
  private void interruptReplayOfRewind() throws Exception {
    String script =
        """
        case "$*" in *primacy_rebuild*) if mkdir %s 2>/dev/null; then
          touch "$2/base/mark" %s; exec sleep 60
        fi; until [ -e %s ]; do sleep 0.02; done;; esac
        exec "$REAL" "$@"
        """
            .formatted(file("once"), file("replays"), file("enough"));
    LocalServerSettings slow = parted.withProgram("postgres", script);
    a.restartAgent(slow);
    Future<Boolean> rewound = begin(new Rewind(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(file("replays")));
    a.local.cancelEffect();
    assertThat(rewound.get()).isFalse();
    a.restartAgent(slow);
    assertThat(a.facts().rebuild().rewindPending()).isTrue();
  }

  private Path file(String name) {
    return parted.cluster.root().resolve(name);
  }

  private Future<Boolean> begin(LocalEffect effect) {
    return THREADS.submit(() -> a.local.perform(effect));
  }

  private static void awaitSlotNearEnd(TestServer primary) throws SQLException {
    String count =
        COUNT_CLONE_SLOTS
            + " and restart_lsn > '%s'"
                .formatted(primary.sql("select pg_current_wal_lsn() - 16777216"));
    TestCluster.await().until(() -> primary.sql(count).equals("1"));
  }

  private static void limitSlots(TestServer primary) throws SQLException {
    primary.execute("alter system set max_slot_wal_keep_size = '100MB'", "select pg_reload_conf()");
  }

  private static void writeSegments(TestServer primary, int count) throws SQLException {
    for (int i = 0; i < count; i++) {
      primary.execute("select pg_switch_wal()", WRITE, "checkpoint");
    }
  }

  private Lsn readRedo() throws Exception {
    return ControlData.of(a.config, a.config.directory(), Deadline.after(TestServer.WAIT_TIMEOUT))
        .redo();
  }

  /** Moves the primary from {@code b} to its standby, which {@code b} then follows. */
  private void switchOver(TestServer c) throws Exception {
    b.stopCleanly();
    c.does(new Detach());
    c.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    TestCluster.attach(b, c, 23);
  }

  private void follows(TestServer primary) throws SQLException {
    primary.execute("insert into public.t values (6)");
    a.does(new StartDetached());
    TestCluster.await().until(() -> a.standby().settled());
    assertThat(primary.primary().lineage().contains(a.standby().end())).isTrue();
    var upstream = new ObservedServer.Upstream(primary.address(), a.grant(42).applicationName());
    a.does(new Attach(upstream, 42, primary.primary().lineage()));
    TestCluster.await().until(() -> DivergedServers.rows(a).equals("1 2 3 4 6"));
  }
}
