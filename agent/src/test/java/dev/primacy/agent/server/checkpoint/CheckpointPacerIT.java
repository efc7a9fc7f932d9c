package dev.primacy.agent.server.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.server.checkpoint.CheckpointPacer.Limits;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.node.LocalFacts.CheckpointStage;
import dev.primacy.core.order.Goal;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Libc;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests what ends the pacing. The checkpointer is frozen, so no checkpoint ends by itself. */
@ExtendWith(OrdinaryUser.class)
class CheckpointPacerIT {
  private static final Duration SHORT = Duration.ofMillis(300);
  private static final Duration NEVER = Duration.ofDays(1);
  private static final String SESSIONS =
      "select count(*) from pg_stat_activity where wait_event = 'CheckpointStart' or application_name = '%s'"
          .formatted(CheckpointSql.PACER);

  private TestCluster cluster;
  private TestServer a;
  private LocalInstance instance;
  private Goal.BePrimary stay;

  @BeforeEach
  void freezeCheckpointer() throws Exception {
    cluster = new TestCluster();
    a = cluster.primary("a");
    stay =
        new Goal.BePrimary(
            new Epoch(1),
            PrimaryEpoch.Origin.BOOTSTRAPPED,
            Timeline.FIRST,
            a.primary().walEnd(),
            1,
            DurabilityRule.NONE_REQUIRED,
            1,
            false);
    a.execute("alter system set shared_buffers = '64MB'");
    a.stopCleanly();
    a.config.directory().removeStandbySignal();
    a.byHand().pgCtl("start");
    a.execute("select pg_logical_emit_message(true, 'test', repeat('x', 5000000))");
    String asleep =
        "select coalesce(max(pid), 0) from pg_stat_activity where wait_event = 'CheckpointerMain'";
    Libc.kill(
        TestCluster.await().until(() -> Integer.parseInt(a.sql(asleep)), pid -> pid > 0),
        Libc.SIGSTOP);
    instance = new LocalInstance(a.config);
    instance.gate().setMode(a.local.gate().mode());
  }

  @AfterEach
  void end() throws IOException {
    a.signalAll(Libc.SIGCONT);
    instance.close();
    cluster.close();
  }

  @Test
  void aCancelledSwitchoverWantsNoCheckpoint() {
    CheckpointPacer pacer = orderSwitchover(new Limits(NEVER, NEVER, NEVER, NEVER));
    CompletableFuture<Boolean> isWanted = beginPacing(pacer);
    TestCluster.await().until(() -> a.sql(SESSIONS).equals("2"));
    pacer.recordGoal(stay);
    assertThat(isWanted).succeedsWithin(TestServer.PATIENCE).isEqualTo(false);
    TestCluster.await().until(() -> a.sql(SESSIONS).equals("0"));
    assertThat(pacer.paceForSwitchover()).as("cancelled before the pacing began").isFalse();
  }

  @Test
  void eachTimeLimitLeavesTheRestToAnImmediateCheckpoint() {
    assertEndsAfterShortTime("in all", new Limits(SHORT, NEVER, NEVER, NEVER));
    assertEndsAfterShortTime("host shutdown", new Limits(NEVER, SHORT, NEVER, NEVER));
    assertEndsAfterShortTime("slow disk", new Limits(NEVER, NEVER, Duration.ZERO, SHORT));
    TestCluster.await().until(() -> a.sql(SESSIONS).equals("0"));
  }

  private void assertEndsAfterShortTime(String limit, Limits limits) {
    CheckpointPacer pacer = orderSwitchover(limits);
    long began = System.nanoTime();
    CompletableFuture<Boolean> isWanted = beginPacing(pacer);
    pacer.recordHostShutdown();
    assertThat(isWanted).as(limit).succeedsWithin(TestServer.PATIENCE).isEqualTo(true);
    assertThat(Duration.ofNanos(System.nanoTime() - began)).as(limit).isGreaterThan(SHORT);
    assertThat(pacer.addStage(a.facts()).checkpoint()).isEqualTo(CheckpointStage.NONE);
  }

  private CheckpointPacer orderSwitchover(Limits limits) {
    CheckpointPacer pacer = new CheckpointPacer(instance, limits);
    pacer.recordGoal(new Goal.PrepareSwitchover(stay, 7));
    return pacer;
  }

  private static CompletableFuture<Boolean> beginPacing(CheckpointPacer pacer) {
    return CompletableFuture.supplyAsync(pacer::paceForSwitchover, Thread.ofPlatform()::start);
  }
}
