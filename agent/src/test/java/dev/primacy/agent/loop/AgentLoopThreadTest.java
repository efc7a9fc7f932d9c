package dev.primacy.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.wal.Timeline;
import dev.primacy.fencing.AgentStateFile;
import dev.primacy.fencing.LeaseFile;
import dev.primacy.fencing.LeaseTimer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the control thread of an agent whose server takes long over a promotion. */
final class AgentLoopThreadTest {

  private static final int SOON = 20;
  private static final NodeId NODE = new NodeId("b");
  private static final LocalFacts STANDBY =
      FactsBuilder.facts(StandbyBuilder.aStandby().at("1:100").build()).token(7).build();
  private static final Goal.BePrimary LEAD =
      new Goal.BePrimary(
          new Epoch(2),
          PrimaryEpoch.Origin.PROMOTED,
          new Timeline(2, 4001),
          Texts.at("1:100"),
          4,
          DurabilityRule.NONE_REQUIRED,
          40,
          false);

  @TempDir private Path state;

  private final BlockingQueue<AgentReport> reports = new ArrayBlockingQueue<>(10_000);
  private final SlowServer server = new SlowServer(STANDBY);
  private final CompletableFuture<Throwable> end = new CompletableFuture<>();
  private final AtomicInteger turns = new AtomicInteger();
  private volatile CompletableFuture<Boolean> stall = CompletableFuture.completedFuture(true);
  private AgentLoopThread loop;
  private AgentStateFile promises;
  private LeaseTimer leases;
  private Thread control;

  @BeforeEach
  void start() throws IOException {
    AgentMemory memory =
        MemoryBuilder.aMemory().accepted(1, 1, 20).goal(new Goal.Detached()).token(7).build();
    promises = AgentStateFile.open(state, new ClusterId("demo"), NODE);
    NodeController controller =
        new NodeController(
            NODE, NodeSettings.forAddress("b.example:5432"), memory, Optional.empty(), 3);
    leases = new LeaseTimer(new LeaseFile(state), () -> {});
    loop =
        new AgentLoopThread(
            new AgentLoop(controller, AgentLoop.Pace.DEFAULT),
            server,
            promises,
            leases,
            Optional.empty(),
            reports::add,
            _ -> {},
            () -> end.complete(new AssertionError("its state file was replaced")),
            () -> {
              turns.incrementAndGet();
              stall.join();
            });
    control = Thread.ofPlatform().uncaughtExceptionHandler((_, e) -> end.complete(e)).start(loop);
    order(new OrderStamp(new Epoch(2), 1, 30), new Goal.Detached());
    order(new OrderStamp(new Epoch(2), 1, 40), LEAD);
  }

  @AfterEach
  void stop() throws Exception {
    loop.stop();
    control.join(TimeUnit.SECONDS.toMillis(SOON));
    assertThat(control.isAlive()).as("it ends although an effect is under way").isFalse();
    leases.close();
    promises.close();
  }

  @Test
  void reportsGoOnWhileAPromotionIsUnderWay() throws InterruptedException {
    awaitReport(r -> r.memory().attempted().equals(LEAD.epoch()));
    awaitReport(r -> !server.begun().isEmpty());
    server.finds(
        FactsBuilder.facts(StandbyBuilder.aStandby().at("1:170").build()).token(7).build());
    int before = turns.get();
    for (int i = 0; i < 3; i++) {
      awaitReport(r -> r.facts().equals(server.observe()));
    }
    assertThat(turns.get()).as("systemd's watchdog sees that it works").isGreaterThan(before);
    assertThat(server.begun()).singleElement().isInstanceOf(Promote.class);
  }

  @Test
  void aNewerPromiseIsMadeAlthoughAPromotionIsUnderWay() throws Exception {
    awaitReport(r -> !server.begun().isEmpty());
    order(new OrderStamp(new Epoch(3), 1, 50), new Goal.Detached());
    awaitReport(r -> r.promisedEpoch().equals(new Epoch(3)));
    assertThat(promises.load().accepted().epoch()).isEqualTo(new Epoch(3));
    assertThat(server.begun()).singleElement().isInstanceOf(Promote.class);
  }

  @Test
  void anOrderIsKeptHoweverOftenManagersWereHeardDuringAStall() throws Exception {
    awaitReport(r -> !server.begun().isEmpty());
    stall = new CompletableFuture<>();
    for (int i = 0; i < 100_000; i++) {
      loop.post(new AgentEvent.ManagerHeard());
    }
    order(new OrderStamp(new Epoch(3), 1, 50), new Goal.Detached());
    stall.complete(true);
    awaitReport(r -> r.promisedEpoch().equals(new Epoch(3)));
  }

  /** A bug in a long effect may throw an error that no exception handler catches. */
  @Test
  void anErrorInALongEffectEndsTheThread() throws Exception {
    awaitReport(r -> !server.begun().isEmpty());
    server.breaks();
    assertThat(end.get(SOON, TimeUnit.SECONDS))
        .hasMessageContaining("a bug in Promote")
        .hasRootCauseInstanceOf(StackOverflowError.class);
  }

  /**
   * Without a durable promise the agent must not continue, or it would answer with promises that a
   * restart forgets.
   */
  @Test
  void aStateFileThatCannotBeWrittenEndsTheThread() throws Exception {
    awaitReport(r -> !server.begun().isEmpty());
    Files.delete(state.resolve("promise.1"));
    Files.createDirectory(state.resolve("promise.1"));
    order(new OrderStamp(new Epoch(3), 1, 50), new Goal.Detached());
    assertThat(end.get(SOON, TimeUnit.SECONDS))
        .hasMessageContaining("cannot save the accepted epoch");
    assertThat(reports).noneMatch(r -> r.promisedEpoch().equals(new Epoch(3)));
  }

  private void order(OrderStamp stamp, Goal goal) {
    Incarnation incarnation = new Incarnation(3, STANDBY.incarnation());
    loop.post(new AgentEvent.OrderReceived(new Order(stamp, goal, Optional.of(incarnation))));
  }

  private void awaitReport(Predicate<AgentReport> preferred) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SOON);
    while (deadline - System.nanoTime() > 0) {
      AgentReport report = reports.poll(1, TimeUnit.SECONDS);
      if (report != null && preferred.test(report)) {
        return;
      }
    }
    throw new AssertionError("no such report within %d s".formatted(SOON));
  }
}
