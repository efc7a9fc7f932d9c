package dev.primacy.agent.server.lifecycle;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.CompleteWalRecords;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the stop of the primary a without a checkpoint. Its commits wait for no standby. */
@ExtendWith(OrdinaryUser.class)
class PrimaryDrainerIT {

  private static final String COUNT = "select count(*) from public.t";

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;
  private String target;

  @BeforeEach
  void begin() throws IOException, SQLException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    a.execute("create table public.t (n int primary key)");
    long grant = cluster.number();
    b = cluster.standby("b", a, grant);
    target = b.grant(grant).applicationName();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  @Tag("basic")
  @Tag("version-dependent")
  void theTargetGetsCommitsFromTheWalBuffersAndTheOldPrimaryFollowsWithoutARewind()
      throws Exception {
    int writer = findPid(a, "walwriter");
    await()
        .until(() ->
            a.sql("select wait_event from pg_stat_activity where pid = " + writer)
                .equals("WalWriterMain"));
    a.execute("checkpoint");
    Libc.kill(writer, Libc.SIGSTOP);
    try (SuperuserSession client = a.session()) {
      client.execute("set synchronous_commit = off");
      client.execute("insert into public.t values (1)");

      a.does(drain(false));
    } finally {
      Libc.kill(writer, Libc.SIGCONT);
    }

    assertThat(a.facts().stop().drainedWalEnd()).isPresent();
    assertThat(awaitDown().end()).as("a shutdown checkpoint").isEmpty();
    promoteTarget();
    assertThat(b.sql(COUNT)).isEqualTo("1");
    b.execute("insert into public.t values (2)");
    a.does(new LocalEffect.StartDetached());
    assertThat(a.facts().stop().drainedWalEnd()).isEmpty();
    TestCluster.attach(a, b, cluster.number());
    await().until(() -> a.sql(COUNT).equals("2"));
  }

  @Test
  void aClientThatIsLoggingInIsEndedAndTheTargetIsWaitedFor() throws Exception {
    Postmaster postmaster = Postmaster.of(a.config.dataDir()).orElseThrow();
    int receiver = findPid(b, "walreceiver");
    CompletableFuture<Void> drained;
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), a.config.listen().port())) {
      client.setSoTimeout(3_000);
      client.getOutputStream().write(new byte[] {0, 0, 0, 8, 4, -46, 22, 47}); // asks for TLS
      assertThat(client.getInputStream().read()).isEqualTo('N');
      Libc.kill(receiver, Libc.SIGSTOP);
      a.execute("insert into public.t values (1)");

      drained = CompletableFuture.runAsync(() -> a.does(drain(false)));

      assertThat(client.getInputStream().read()).isEqualTo(-1);
      Future<Void> running = drained;
      // A stall of the target may be longer than the timeout of other effects.
      await().during(Duration.ofMillis(2_500)).until(() -> !running.isDone());
      assertThat(postmaster.isAlive()).isTrue();
      assertThat(a.log()).doesNotContain("immediate shutdown request");
    } finally {
      Libc.kill(receiver, Libc.SIGCONT);
    }
    drained.join();
    promoteTarget();
    assertThat(b.sql(COUNT)).isEqualTo("1");
  }

  @Test
  @Tag("version-dependent")
  void aSubscriptionLosesNoRow() throws Exception {
    TestServer publisher = cluster.primary("publisher");
    publisher.parameter("wal_level", "logical");
    Files.delete(publisher.config.dataDir().resolve("standby.signal"));
    publisher.restartByHand();
    publisher.execute(
        "create table public.t (n serial primary key)", "create publication p for table public.t");
    a.execute(
        "create subscription s connection 'host=%s port=%d dbname=postgres' publication p"
            .formatted(publisher.config.admin().socketDir(), publisher.config.listen().port()));
    await().until(() -> a.sql("select srsubstate from pg_subscription_rel").equals("r"));
    CompletableFuture<Void> drained =
        CompletableFuture.runAsync(() -> {
          await().until(() -> Integer.parseInt(a.sql(COUNT)) > 100);
          a.does(drain(false));
        });

    try (SuperuserSession client = publisher.session()) {
      while (!drained.isDone()) {
        client.execute("insert into public.t default values");
      }
    }

    drained.join();
    promoteTarget();
    await().until(() -> b.sql(COUNT).equals(publisher.sql(COUNT)));
  }

  @Test
  @Tag("version-dependent")
  void theLoggingCollectorIsNoSession() throws Exception {
    a.parameter("logging_collector", "on");
    a.config.directory().removeStandbySignal();
    a.restartByHand();
    await().until(() -> a.primary().findWalsender(target).filter(w -> w.streaming()).isPresent());

    a.does(drain(false));

    assertThat(a.facts().stop().drainedWalEnd()).isPresent();
  }

  @Test
  void aPrimaryWithLittleWalSinceItsCheckpointStopsCleanly() throws Exception {
    a.does(new LocalEffect.Checkpoint(7, true));
    await().until(() -> a.primary().checkpointed() == 7);

    a.does(drain(true));

    assertThat(awaitDown().end()).isPresent();
    assertThat(a.facts().stop().drainedWalEnd()).isEmpty();
  }

  @Test
  void aBusyPrimaryWritesNoCheckpointAtAll() throws Exception {
    a.execute("insert into public.t select generate_series(1, 200000)");
    String before = a.log();
    a.does(new LocalEffect.Checkpoint(7, true));
    await().until(() -> a.primary().checkpointed() == 7);

    a.does(drain(true));

    promoteTarget();
    assertThat(a.log().substring(before.length())).doesNotContain("checkpoint starting");
    assertThat(b.sql(COUNT)).isEqualTo("200000");
  }

  @Test
  void theLeaderOfAutoprewarmIsNotWaitedFor() throws Exception {
    a.parameter("shared_preload_libraries", "pg_prewarm");
    a.config.directory().removeStandbySignal();
    a.restartByHand();
    await().until(() -> a.isPrimary() && a.primary().findWalsender(target).isPresent());
    int leader = await().until(this::findAutoprewarmLeader, Optional::isPresent).orElseThrow();
    // A process without a database cannot commit.
    assertThat(a.sql("select count(datid) from pg_stat_activity where pid = " + leader))
        .isEqualTo("0");
    a.execute("set synchronous_commit = off", "insert into public.t values (1)");
    Libc.kill(leader, Libc.SIGSTOP); // as if it saved a long list of buffers
    try {
      a.does(drain(false));
    } finally {
      Libc.kill(leader, Libc.SIGCONT);
    }

    assertThat(a.facts().stop().drainedWalEnd()).isPresent();
    promoteTarget();
    assertThat(b.sql(COUNT)).isEqualTo("1");
  }

  @Test
  void aSessionThatWaitsForAProgramEndsAtOnce() throws Exception {
    String copy = "copy public.t from program 'sleep 100'";
    CompletableFuture<Void> job =
        CompletableFuture.runAsync(
            () -> assertThatThrownBy(() -> a.execute(copy)).isInstanceOf(SQLException.class));
    await().until(() -> a.sql("select count(*) from pg_stat_progress_copy").equals("1"));

    a.does(drain(false));

    assertThat(a.facts().stop().drainedWalEnd()).isPresent();
    job.join();
  }

  @Test
  void anotherStandbyDoesNotStandInForTheTarget() throws Exception {
    TestServer c = cluster.standby("c", a, cluster.number());
    int receiver = findPid(b, "walreceiver");
    CompletableFuture<Void> drained;
    Libc.kill(receiver, Libc.SIGSTOP);
    try {
      a.execute("insert into public.t values (1)");
      await().until(() -> c.sql(COUNT).equals("1"));
      drained = CompletableFuture.runAsync(() -> a.does(drain(false)));
      Future<Void> running = drained;
      await().until(() -> a.log().contains("smart shutdown request"));

      await().during(Duration.ofSeconds(1)).until(() -> !running.isDone());
    } finally {
      Libc.kill(receiver, Libc.SIGCONT);
    }
    drained.join();
  }

  @Test
  void theEndIsReportedUntilTheServerAnswersAgain() throws Exception {
    a.does(drain(false));
    var _ = awaitDown();
    a.parameter("hot_standby", "off");
    a.restartByHand();

    assertThat(a.facts().server()).isInstanceOf(ObservedServer.Unresponsive.class);
    assertThat(a.facts().stop().drainedWalEnd()).isPresent();
  }

  @Test
  void withoutItsTargetTheDrainBecomesACleanStop() throws Exception {
    b.does(new LocalEffect.Detach());
    await().until(() -> a.primary().findWalsender(target).isEmpty());

    a.does(drain(false));

    assertThat(awaitDown().end()).isPresent();
    assertThat(a.facts().stop().drainedWalEnd()).isEmpty();
  }

  @Test
  void onlyALaterCommitMovesTheReportedEnd() throws Exception {
    a.execute("insert into public.t values (1)");
    Lsn end = a.primary().flushed();
    a.execute("checkpoint");
    assertThat(findEndOfCommits(end)).isEqualTo(end);

    a.execute("insert into public.t values (2)");

    assertThat(findEndOfCommits(end).isAfter(end)).isTrue();
  }

  private Lsn findEndOfCommits(Lsn end) throws IOException {
    var records = new CompleteWalRecords(a.config.directory().walDirectory(), 16 << 20);
    return PrimaryDrainer.findEndOfCommits(records, 1, end);
  }

  private LocalEffect drain(boolean onlyIfBusy) {
    return new LocalEffect.Drain(new DrainTerms(target, onlyIfBusy));
  }

  private static int findPid(TestServer server, String type) throws SQLException {
    return Integer.parseInt(
        server.sql("select pid from pg_stat_activity where backend_type = '%s'".formatted(type)));
  }

  private Optional<Integer> findAutoprewarmLeader() throws IOException {
    return Postmaster.of(a.config.dataDir()).orElseThrow().listChildren().stream()
        .map(RunningProcesses.ProcessInfo::pid)
        .filter(pid -> RunningProcesses.readTitle(pid).contains("autoprewarm leader"))
        .findFirst();
  }

  private ObservedServer.Down awaitDown() {
    await().until(() -> a.facts().server() instanceof ObservedServer.Down down && !down.attached());
    return (ObservedServer.Down) a.facts().server();
  }

  private void promoteTarget() {
    var _ = awaitDown();
    b.does(new LocalEffect.Detach());
    await().until(() -> b.standby().settled());
    assertThat(b.standby().end().isBefore(a.facts().stop().drainedWalEnd().orElseThrow()))
        .isFalse();
    b.does(
        new LocalEffect.Promote(
            new Timeline(2, 4700), cluster.number(), DurabilityRule.NONE_REQUIRED));
  }
}
