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
import dev.primacy.core.reconciliation.AgentMode;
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
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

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
  void aFinishedRewindOutlastsARefusedLoginAndAChangeOfPrimary() throws Exception {
    // Another pg_rewind would delete the mark.
    String script =
        """
        if mkdir %s 2>/dev/null; then
          touch "${1#--directory=}/../../base/mark"
          echo 'pg_receivewal: error: connection to server failed: too many clients' >&2; exit 1
        fi
        if mkdir %s 2>/dev/null; then exec sleep 60; fi
        exec "$REAL" "$@"
        """
            .formatted(file("refused"), file("fetches"));
    a.restartAgent(parted.withProgram("pg_receivewal", script));
    a.refuses(new Rewind(b.address(), 41));

    Future<Boolean> rewound = begin(new Rewind(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(file("fetches")));
    a.local.cancelEffect();
    assertThat(rewound.get()).isFalse();
    TestServer c = switchOver();
    a.does(new Rewind(c.address(), 41));

    assertThat(a.config.dataDir().resolve("base/mark")).exists();
    follows(c);
  }

  @Test
  void aFinishedRewindIsRepeatedIfAFailoverHasLostWhatItCopied() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    c.does(new Detach());
    b.execute("insert into public.t values (7)", "checkpoint");
    String script =
        "if mkdir %s 2>/dev/null; then echo 'connection failed' >&2; exit 1; fi; exec \"$REAL\" \"$@\""
            .formatted(file("refused"));
    a.restartAgent(parted.withProgram("pg_receivewal", script));
    a.refuses(new Rewind(b.address(), 41));

    b.kill();
    c.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));
    b.does(new Rewind(c.address(), 23));
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    a.refuses(new Rewind(c.address(), 41));

    assertThat(a.facts().describeTrouble().orElseThrow()).contains("no longer has the history");
    a.does(new Rewind(c.address(), 41));
    follows(c);
  }

  @Test
  void copiedDataReceiveNoWalFromASourceWithAnotherHistory() throws Exception {
    Path segment =
        a.config.directory().segments().listFilesFrom(new Fork(1, readRedo()), 16 << 20).stream()
            .max(Comparator.naturalOrder())
            .orElseThrow();
    byte[] own = Files.readAllBytes(segment);
    writeSegments(b, 2);
    try (LocalInstance instance = new LocalInstance(a.config)) {
      instance.gate().setMode(AgentMode.MANAGED);
      // As if it were a base backup that ends in the segment of the fork.
      FinishedCopy copy =
          new FinishedCopy(
              41,
              a.config.directory(),
              FinishedCopy.Stage.HAS_WAL,
              String.valueOf(segment.getFileName()));
      EffectOutcome _ =
          new RebuildWalReceiver(
                  instance,
                  new CloneSlots(instance::config),
                  b.config.listen(),
                  copy,
                  Deadline.after(TestServer.WAIT_TIMEOUT))
              .receiveDuring(() -> {
                // Each round ends with the slot.
                TestCluster.await().until(() -> b.sql(COUNT_CLONE_SLOTS).equals("1"));
                return EffectOutcome.DONE;
              });
    }

    assertThat(Arrays.equals(Files.readAllBytes(segment), own)).isTrue();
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
    String label = interruptVerificationOfClone();

    TestServer c = switchOver();
    a.restartAgent();
    a.does(new Clone(c.address(), 41));

    assertThat(a.config.dataDir().resolve("backup_label")).hasContent(label);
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
    String script =
        "touch %s; until [ -e %s ]; do sleep 0.02; done; exec \"$REAL\" \"$@\""
            .formatted(file("verifies"), file("enough"));
    a.restartAgent(parted.withProgram("pg_verifybackup", script));
    Future<Boolean> cloned = begin(new Clone(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(file("verifies")));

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
    limitSlots(b);
    writeSegments(b, 6);

    interruptReplayOfRewind();
    // A power loss can leave such a file.
    Files.writeString(
        ReplacementPaths.of(a.config).rewindDirectory(41).resolve("postmaster.pid"), "");
    TestServer c = switchOver();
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
  void aCloneAsksForAnImmediateCheckpointOnlyIfNoCommitsWouldStall() throws Exception {
    b.parameter("shared_buffers", "300MB");
    b.config.directory().removeStandbySignal();
    b.restartByHand();
    for (int i = 0; i < 18; i++) {
      b.execute(WRITE, "select pg_switch_wal()");
    }
    a.restartAgent(
        parted.withProgram("pg_basebackup", "echo \"$*\" >%s; exit 1".formatted(file("options"))));

    Future<Boolean> cloned = begin(new Clone(b.address(), 41));
    try (SuperuserSession client = b.session()) {
      while (!cloned.isDone()) {
        client.execute("select pg_current_xact_id(), pg_sleep(0.01)");
      }
    }
    assertThat(file("options")).content().contains("--checkpoint=spread", "--create-slot");

    a.refuses(new Clone(b.address(), 41));
    assertThat(file("options")).content().contains("--checkpoint=fast");
  }

  /** Cancels a clone when it begins to verify its copy, and returns the copy's backup label. */
  private String interruptVerificationOfClone() throws Exception {
    a.restartAgent(
        parted.withProgram(
            "pg_verifybackup", "touch %s; exec sleep 60".formatted(file("verifies"))));
    Future<Boolean> cloned = begin(new Clone(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(file("verifies")));
    String label =
        Files.readString(ReplacementPaths.of(a.config).cloneDirectory().resolve("backup_label"));
    a.local.cancelEffect();
    assertThat(cloned.get()).isFalse();
    return label;
  }

  /**
   * Cancels a rewind when it begins to replay WAL, marks its data, and restarts the agent. The next
   * replay waits for the file {@code enough}.
   */
  private void interruptReplayOfRewind() throws Exception {
    String script =
        """
        case "$*" in *primacy-needs*) if mkdir %s 2>/dev/null; then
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

  /** Moves the primary from {@code b} to a new node, which {@code b} then follows. */
  private TestServer switchOver() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    b.stopCleanly();
    c.does(new Detach());
    c.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    TestCluster.attach(b, c, 23);
    return c;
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
