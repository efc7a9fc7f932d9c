package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.HeldReplay;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests promotions and the files that they need. */
@ExtendWith(OrdinaryUser.class)
class StandbyPromoterIT {

  private static final Timeline NINTH = new Timeline(9, 4711);

  private static final Duration OBSERVATION = Duration.ofSeconds(1);
  private static final ExecutorService THREADS = Executors.newVirtualThreadPerTaskExecutor();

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
  void whoeverStartsAPromotedServerLaterGetsAStandbyThatAcknowledgesNothing() throws Exception {
    b.does(new Detach());
    b.does(promotion(NINTH));
    assertThat(signal(b)).exists();
    b.does(new Stop());
    b.does(new StartDetached());
    assertThat(b.standby().isDetached()).isTrue();
    assertThat(b.sql("show synchronous_standby_names")).isEqualTo(DurabilityRule.SENTINEL);
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().timeline()).isEqualTo(NINTH);
  }

  /** It would delete or rename them with an fsync each, while writes wait. */
  @Test
  void postgresqlFindsOnlyTwoRecycledSegments() throws Exception {
    a.execute("create table public.t as select 1");
    TestCluster.await()
        .until(() -> b.sql("select to_regclass('public.t') is not null").equals("t"));
    b.does(new Detach());
    Path current = segment(Timeline.FIRST);
    long number = WalFileNames.parseSegmentNumber(current.getFileName().toString(), 16 << 20);
    for (long next = number + 1; next <= number + 5; next++) {
      Files.copy(
          current,
          current.resolveSibling(WalFileNames.formatSegmentName(1, next, 16 << 20)),
          StandardCopyOption.REPLACE_EXISTING);
    }

    b.does(promotion(NINTH));

    // PostgreSQL recycles the first ten that it finds for the new timeline.
    assertThat(current.resolveSibling(WalFileNames.formatSegmentName(9, number + 2, 16 << 20)))
        .exists();
    assertThat(current.resolveSibling(WalFileNames.formatSegmentName(9, number + 5, 16 << 20)))
        .doesNotExist();
    assertThat(b.sql("select count(*) from public.t")).isEqualTo("1");
  }

  @Test
  void aHistoryOfTheWantedNumberRefusesThePromotion() throws Exception {
    b.does(new Detach());
    Files.writeString(
        b.config.directory().historyFiles().file(NINTH.number()), "1\t0/1000\tsomebody was here\n");
    b.refuses(promotion(NINTH));
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Standby.class);
    assertThat(b.config.directory().historyFiles().exists(2)).isFalse();
  }

  @Test
  void aPromotionThatPostgresqlCannotEndSaysWhy() throws Exception {
    b.does(new Detach());
    Path inTheWay = segment(NINTH);
    Files.createDirectories(inTheWay.resolve("something"));
    b.refuses(promotion(NINTH));
    assertThat(b.facts().describeTrouble())
        .hasValueSatisfying(t -> assertThat(t).contains(inTheWay.getFileName().toString()));
  }

  @Test
  void neutralFilesOfAPromotionThatDidNotHappenGoBeforeTheNextStart() throws Exception {
    b.does(new Detach());
    HistoryFiles history = b.config.directory().historyFiles();
    history.prepareForPromotion(1, NINTH, List.of());
    b.does(new Stop());
    b.does(new StartDetached());
    assertThat(history.exists(2)).isFalse();
    assertThat(history.exists(8)).isFalse();
    TestCluster.await().until(() -> b.standby().settled());
    b.does(promotion(new Timeline(3, 4711)));
    assertThat(b.primary().lineage().current()).isEqualTo(new Timeline(3, 4711));
  }

  /**
   * At the end of recovery PostgreSQL creates the first segment, removes the signal file and then
   * writes the history file.
   */
  @Test
  void aPromotionThatWasKilledBeforeItsHistoryLeavesTheParentsTimeline() throws Exception {
    b.does(new Detach());
    HistoryFiles history = b.config.directory().historyFiles();
    history.prepareForPromotion(1, NINTH, List.of());
    copyNewestSegmentTo(NINTH);
    assertThat(b.standby().end().timeline()).isEqualTo(Timeline.FIRST);
    assertThat(b.standby().lineage()).isEqualTo(Lineage.FIRST);
    b.config.directory().removeStandbySignal();
    b.kill();
    TestCluster.await().until(() -> b.facts().server().equals(new ObservedServer.Down(false)));
    b.does(new StartDetached());
    assertThat(history.exists(8)).isFalse();
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().timeline()).isEqualTo(Timeline.FIRST);
    b.does(promotion(new Timeline(10, 4711)));
    assertThat(b.primary().lineage().branches())
        .extracting(Position::timeline)
        .containsExactly(Timeline.FIRST);
    b.does(new Stop());
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().timeline()).isEqualTo(new Timeline(10, 4711));
  }

  /** Copies the newest segment to the new timeline, as PostgreSQL does at the end of recovery. */
  private void copyNewestSegmentTo(Timeline timeline) throws Exception {
    Files.copy(segment(Timeline.FIRST), segment(timeline));
  }

  /** Returns the file of the newest segment on a timeline. */
  private Path segment(Timeline timeline) {
    long segment = (b.standby().end().lsn().value() - 1) / (16 << 20);
    String name = "%08X%016X".formatted(timeline.number(), segment); // in the first 4 GB of WAL
    return b.config.directory().walDirectory().resolve(name);
  }

  @Test
  void aPromotionThatWasDoneBeforeTheAgentStartedProvesNoRule() throws Exception {
    b.does(new Detach());
    Promote order = promotion(NINTH);
    b.does(order);
    assertThat(b.primary().hasLoaded(order.number())).isTrue();
    b.restartAgent();
    b.does(order);
    assertThat(b.primary().loaded()).isEmpty();
  }

  @Test
  void anotherPromotionOfARunningPrimaryIsRefusedAndItGoesOn() throws Exception {
    b.does(new Detach());
    b.does(promotion(NINTH));
    b.refuses(promotion(new Timeline(10, 4711)));
    assertThat(b.primary().lineage().current()).isEqualTo(NINTH);
  }

  @Test
  void eachPromotionAddsOneBranchToTheHistory() throws Exception {
    TestServer c = cluster.standby("c", a, 12);
    c.does(new Detach());
    TestCluster.await().until(() -> !b.standby().end().lsn().isBefore(c.standby().end().lsn()));
    b.does(new Detach());
    b.does(new Promote(new Timeline(3, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    TestCluster.attach(c, b, 13);
    TestCluster.await().until(() -> c.standby().end().timeline().number() == 3);
    c.does(new Detach());
    c.does(promotion(new Timeline(6, 4711)));
    assertThat(c.primary().lineage().branches())
        .extracting(branch -> branch.timeline().number())
        .containsExactly(1, 3);
  }

  @Test
  void aStandbyWhoseReplayIsBehindIsPromotedAfterTheReplay() throws Exception {
    b.sql("select pg_wal_replay_pause()");
    try (SuperuserSession writer = a.session()) {
      writer.execute("create table public.many as select i from generate_series(1, 200000) i");
    }
    String end = a.primary().flushed().toString();
    TestCluster.await()
        .until(() -> b.sql("select pg_last_wal_receive_lsn() >= '" + end + "'").equals("t"));
    b.does(new Detach());
    assertThat(b.standby().replayed()).isLessThan(b.standby().end().lsn());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().lsn()).isBetween(Lsn.parse(end), a.primary().flushed());
    b.does(promotion(new Timeline(2, 4711)));
    assertThat(b.sql("select count(*) from public.many")).isEqualTo("200000");
  }

  @Test
  void aReaderWhoseTableWasDroppedDoesNotHoldUpAPromotion() throws Exception {
    try (HeldReplay held = new HeldReplay();
        SuperuserSession idle = b.session()) {
      idle.execute("set application_name = 'idle'");
      held.readWhatIsDropped(b, a);
      b.does(new Detach());
      b.does(promotion(NINTH));
      int answer = idle.queryOne("select 1", row -> row.getInt(1));
      assertThat(answer).as("who is not in the way is left alone").isEqualTo(1);
    }
    assertThat(b.sql("select to_regclass('public.held') is null")).isEqualTo("t");
  }

  /** A paused standby connects to no upstream, and commits of the new primary may wait for it. */
  @Test
  void aPausedStandbyFollowsTheNextPrimary() throws Exception {
    TestServer c = cluster.standby("c", a, 12);
    b.sql("select pg_wal_replay_pause()");
    try (SuperuserSession writer = a.session()) {
      writer.execute("create table public.few as select 1 as n");
    }
    String end = a.primary().flushed().toString();
    TestCluster.await()
        .until(() -> b.sql("select pg_last_wal_receive_lsn() >= '" + end + "'").equals("t"));
    TestCluster.detachInOrder(b, c);
    c.does(new Promote(new Timeline(2, 4711), 13, DurabilityRule.NONE_REQUIRED));
    String name = b.grant(14).applicationName();
    b.does(new Attach(new ObservedServer.Upstream(c.address(), name), 14, Lineage.FIRST));
    TestCluster.await().until(() -> b.standby().receiving());
  }

  /** Its receiver stays, and waits until replay asks for the WAL of the new timeline. */
  @Test
  void aPausedStandbyFollowsItsUpstreamOntoAnotherTimeline() throws Exception {
    TestServer c = cluster.standby("c", a, 12);
    b.does(new Detach());
    String name = b.grant(14).applicationName();
    b.does(new Attach(new ObservedServer.Upstream(c.address(), name), 14, Lineage.FIRST));
    TestCluster.await()
        .until(() -> b.sql("select max(status) from pg_stat_wal_receiver").equals("streaming"));
    b.sql("select pg_wal_replay_pause()");
    c.does(new Detach());
    c.does(new Promote(new Timeline(2, 4711), 13, DurabilityRule.NONE_REQUIRED));
    try (SuperuserSession writer = c.session()) {
      writer.execute("create table public.after as select 1 as n");
    }
    TestCluster.await()
        .until(() -> {
          Object _ = b.standby(); // during an observation the agent resumes the replay
          return b.sql("select to_regclass('public.after') is not null").equals("t");
        });
  }

  @Test
  void aPromotionThatTakesLongIsLookedAtMeanwhile() throws Exception {
    b.does(new Detach());
    Promote order = promotion(NINTH);
    holdUpReplay(b, Libc.SIGSTOP);
    Future<Boolean> promoted = THREADS.submit(() -> b.local.perform(order));
    TestCluster.await().until(() -> Files.exists(b.config.dataDir().resolve("promote")));
    for (int i = 0; i < 5; i++) {
      long began = System.nanoTime();
      assertThat(b.facts().server()).isInstanceOf(ObservedServer.Standby.class);
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(OBSERVATION);
    }
    assertThat(promoted.isDone()).isFalse();
    holdUpReplay(b, Libc.SIGCONT);
    assertThat(promoted.get()).isTrue();
    assertThat(b.primary().lineage().current()).isEqualTo(NINTH);
    assertThat(b.primary().hasLoaded(order.number())).isTrue();
  }

  @Test
  void aPromotionOutlastsAStallBeforeItsRequest() throws Exception {
    b.does(new Detach());
    Promote order = promotion(NINTH);
    b.signalAll(Libc.SIGSTOP);

    outlastsTheStall(order, THREADS.submit(() -> b.local.perform(order)));
  }

  @Test
  void aPromotionOutlastsAStallAfterItsRequest() throws Exception {
    b.does(new Detach());
    Promote order = promotion(NINTH);
    holdUpReplay(b, Libc.SIGSTOP);
    Future<Boolean> promoted = THREADS.submit(() -> b.local.perform(order));
    TestCluster.await().until(() -> Files.exists(b.config.dataDir().resolve("promote")));
    b.signalAll(Libc.SIGSTOP);

    outlastsTheStall(order, promoted);
  }

  /** The agent must be able to observe and report meanwhile. */
  private void outlastsTheStall(Promote order, Future<Boolean> promoted) throws Exception {
    try {
      TestCluster.await()
          .during(Duration.ofSeconds(3))
          .until(() ->
              b.facts().server() instanceof ObservedServer.Unresponsive && !promoted.isDone());
    } finally {
      b.signalAll(Libc.SIGCONT);
    }

    assertThat(promoted.get()).isTrue();
    assertThat(b.primary().hasLoaded(order.number())).isTrue();
  }

  @Test
  void aPromotionOutlastsTheLossOfItsSession() throws Exception {
    b.does(new Detach());
    holdUpReplay(b, Libc.SIGSTOP);
    Future<Boolean> promoted = THREADS.submit(() -> b.local.perform(promotion(NINTH)));
    TestCluster.await().until(() -> Files.exists(b.config.dataDir().resolve("promote")));

    b.sql(
        "select count(pg_terminate_backend(pid)) from pg_stat_activity"
            + " where application_name = 'primacy' and pid <> pg_backend_pid()");
    holdUpReplay(b, Libc.SIGCONT);

    assertThat(promoted.get()).isTrue();
  }

  @Test
  void aServerWithSlowLoginsIsSeenAndIsPromoted() throws Exception {
    b.does(new Stop());
    b.parameter("pre_auth_delay", "3");

    b.does(new StartDetached());
    TestCluster.await()
        .until(() -> b.facts().server() instanceof ObservedServer.Standby s && s.settled());
    b.does(new Promote(NINTH, cluster.number(), DurabilityRule.NONE_REQUIRED));
    Epoch ninth = new Epoch(9);
    b.does(new LocalEffect.WriteMarker(ninth, b.node, 1));
    b.does(new LocalEffect.Checkpoint(7, false));
    TestCluster.await()
        .until(() ->
            b.facts().server() instanceof ObservedServer.Primary p
                && p.marker().equals(ninth)
                && p.checkpointed() == 7);
  }

  @Test
  void anAbortedPromotionNeverHappensLater() throws Exception {
    b.does(new Detach());
    holdUpReplay(b, Libc.SIGSTOP);
    Future<Boolean> promoted = THREADS.submit(() -> b.local.perform(promotion(NINTH)));
    TestCluster.await().until(() -> Files.exists(b.config.dataDir().resolve("promote")));
    b.config.directory().removeStandbySignal(); // as PostgreSQL does at the end of recovery
    b.local.cancelEffect();
    assertThat(promoted.get()).isFalse();
    assertThat(signal(b)).exists();
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Down.class);
    assertThat(b.facts().describeTrouble())
        .hasValueSatisfying(t -> assertThat(t).contains("cancelled"));
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().timeline()).isEqualTo(Timeline.FIRST);
    assertThat(b.config.directory().historyFiles().exists(8)).isFalse();
  }

  @Test
  void anAbortedPromotionOfAClosedStandbyNeverHappensLater() throws Exception {
    b.does(new Detach());
    Position end = b.standby().end();
    holdUpReplay(b, Libc.SIGSTOP);
    try (LocalInstance instance = new LocalInstance(b.config)) {
      ClosedStandbyPromotion closed = new ClosedStandbyPromotion(instance);
      Future<EffectOutcome> promoted =
          THREADS.submit(() -> instance.lock().runEffect(() -> closed.run(promotion(NINTH), end)));
      TestCluster.await().until(() -> Files.exists(b.config.dataDir().resolve("promote")));
      b.config.directory().removeStandbySignal(); // as PostgreSQL does at the end of recovery
      instance.lock().cancelEffect();
      assertThat(promoted.get()).isInstanceOf(EffectOutcome.Failed.class);
      assertThat(instance.findPostmaster()).isEmpty();
    }
    assertThat(signal(b)).exists();
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.standby().end().timeline()).isEqualTo(Timeline.FIRST);
  }

  @Test
  void aServerThatIsFoundDownStartsAsAStandbyThatAcknowledgesNothingWhoeverStartsIt()
      throws Exception {
    b.does(new Detach());
    try (SuperuserSession session = b.session()) {
      session.execute("alter system set synchronous_standby_names = ''");
    }
    b.config.directory().removeStandbySignal();
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Standby.class);
    assertThat(signal(b)).as("a look at a running one changes nothing").doesNotExist();
    b.kill();
    b.restartAgent();
    TestCluster.await().until(() -> b.facts().server() instanceof ObservedServer.Down);
    assertThat(signal(b)).exists();
    assertThat(b.config.directory().readAutoConf().getValue(OwnedSettings.STANDBY_NAMES))
        .hasValue(DurabilityRule.SENTINEL);
  }

  @Test
  void dataThatAreNotOursAreNotTouched() throws Exception {
    b.does(new Stop());
    b.config.directory().removeStandbySignal();
    Files.delete(b.config.dataDir().resolve("primacy.token"));
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Down.class);
    assertThat(signal(b)).doesNotExist();
  }

  @Test
  void aServerThatWasPromotedToAnotherTimelineIsStopped() throws Exception {
    b.does(new Detach());
    b.does(promotion(NINTH));
    Postmaster promoted = Postmaster.of(b.config.dataDir()).orElseThrow();
    try (LocalInstance instance = new LocalInstance(b.config)) {
      instance.setQueryTimeout(TestServer.WAIT_TIMEOUT);
      assertThat(new StandbyPromoter(instance).verifyTimeline(new Timeline(10, 4712)).toString())
          .contains("another program promoted the server to timeline 9");
    }
    TestCluster.await().until(() -> !promoted.isAlive());
    assertThat(signal(b)).exists();
  }

  @Test
  void aStandbyWithoutSessionsStopsReceivingButDoesNotCountAsDetached() throws Exception {
    String senders = "select count(*) from pg_stat_replication";
    b.byHand().pgCtl("restart", "-m", "fast", "-o", "-c hot_standby=off");
    Postmaster closed = Postmaster.of(b.config.dataDir()).orElseThrow();
    TestCluster.await()
        .until(() -> !closed.listWalReceiverPids().isEmpty() && a.sql(senders).equals("1"));
    b.refuses(new Detach());
    assertThat(b.config.directory().readAutoConf().getValue(OwnedSettings.PRIMARY_CONNINFO))
        .hasValue("");
    TestCluster.await().until(() -> a.sql(senders).equals("0"));
    assertThat(closed.isAlive()).isTrue();
  }

  /** The server may exit between the observation and the effect. */
  @Test
  void aStandbyThatIsDetachedWhileItIsDownStartsWithoutAnUpstream() throws Exception {
    b.does(new Stop());
    b.does(new Detach());
    b.byHand().pgCtl("start");
    assertThat(b.sql("show primary_conninfo")).isEmpty();
  }

  @Test
  void aPrimaryIsNotDetachedAndKeepsItsDurabilityRule() throws Exception {
    a.refuses(new Detach());
    assertThat(a.config.directory().readAutoConf().getValue(OwnedSettings.STANDBY_NAMES))
        .hasValue(DurabilityRule.NONE_REQUIRED.formatStandbyNames());
  }

  @Test
  void aStandbyThatWasNeverPromotedForItsDrillFollowsAgainWithoutARewind() throws Exception {
    b.does(new Stop());
    DrillMarkerFile drill = new DrillMarkerFile(b.config.directory());
    drill.write();
    byte[] control = Files.readAllBytes(b.config.directory().controlFile());
    b.does(new LocalEffect.Rewind(a.address(), 41));
    assertThat(drill.exists()).isFalse();
    assertThat(b.config.directory().controlFile()).hasBinaryContent(control);
    assertThat(b.config.directory().readToken()).hasValue(41);
    b.does(new StartDetached());
    TestCluster.attach(b, a, 42);
    TestCluster.await().until(() -> b.standby().receiving());
  }

  private static Path signal(TestServer server) {
    return server.config.dataDir().resolve("standby.signal");
  }

  private static void holdUpReplay(TestServer server, int signal) throws Exception {
    int startup =
        Postmaster.of(server.config.dataDir()).orElseThrow().listChildren().stream()
            .filter(child -> RunningProcesses.readTitle(child.pid()).contains("startup"))
            .findFirst()
            .orElseThrow()
            .pid();
    assertThat(Libc.kill(startup, signal)).isTrue();
  }

  private Promote promotion(Timeline timeline) {
    return new Promote(timeline, cluster.number(), DurabilityRule.anyOf(1, List.of(a.grant(77))));
  }
}
