package dev.primacy.agent.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.SteppedAgent;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.fencing.LeaseFile;
import dev.primacy.fencing.LeaseTimer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HostShutdownTest {
  private final AtomicInteger asked = new AtomicInteger();

  @Test
  void asksForASwitchoverAsLongAsTheClusterNeedsTheNode() throws Exception {
    HostShutdown.handOverPrimaryRole(
        () -> report(asked.get() < 3 ? Goal.StopPrimary.CLEANLY : new Goal.Stopped()),
        () -> answer(),
        this::readClock);

    assertThat(asked).hasValue(3);
  }

  /** A switchover that is under way would get a minute. */
  @Test
  void waitsForAStandbyButThenLetsTheHostShutDown() throws Exception {
    HostShutdown.handOverPrimaryRole(
        () -> report(Goal.StopPrimary.CLEANLY),
        () -> answer("no standby streams"),
        this::readClock);

    assertThat(asked).hasValue(2);
  }

  @Test
  void slowManagersGetAMinute() {
    HostShutdown.handOverPrimaryRole(
        () -> report(Goal.StopPrimary.CLEANLY), () -> answer().filter(_ -> false), this::readClock);

    assertThat(asked).hasValue(12);
  }

  @Test
  void aStandbyRunsUntilCommitsNoLongerWaitForIt() throws Exception {
    ClusterStatus.Builder needed = ClusterStatus.newBuilder();
    needed.getDurabilityBuilder().addSyncStandbys("b");
    List<Optional<ClusterStatus>> answers =
        List.of(
            Optional.of(needed.build()),
            Optional.empty(),
            Optional.of(ClusterStatus.getDefaultInstance()));

    HostShutdown.awaitRuleWithout(new NodeId("b"), () -> answers.get(asked.getAndIncrement()));

    assertThat(asked).hasValue(3);
  }

  @Test
  void noLeaseIsLeftThatCouldInterruptTheShutdownCheckpoint(@TempDir Path directory)
      throws Exception {
    try (LeaseTimer leases = new LeaseTimer(new LeaseFile(directory), () -> {})) {
      leases.setLease(
          Optional.of(
              new Lease(
                  1, new MonoTime(System.nanoTime()).minusMillis(30_000), Duration.ofMinutes(1))));

      HostShutdown.stop(
          new SlowServer(SteppedAgent.facts(new ObservedServer.Down(false)).build()),
          leases,
          _ -> {});

      assertThat(leases.findOverdueLease()).isEmpty();
    }
  }

  @Test
  void onlyASupervisedShutdownMayTakeLongerThanAMinute() {
    LocalFacts down = SteppedAgent.facts(new ObservedServer.Down(false)).build();
    for (boolean isSupervised : List.of(true, false)) {
      LocalFacts stopping =
          SteppedAgent.facts(new ObservedServer.Unresponsive("stopping"))
              .build()
              .withShutdown(new LocalFacts.Shutdown(isSupervised, 0, "", false));
      List<Duration> extensions = new ArrayList<>();
      asked.set(0);

      assertThat(
              HostShutdown.awaitEnd(
                  () -> asked.addAndGet(10) < 40 ? stopping : down,
                  extensions::add,
                  this::readClock))
          .isEqualTo(isSupervised);
      assertThat(extensions).hasSize(isSupervised ? 3 : 0);
    }
  }

  /** Each question takes five seconds. */
  private long readClock() {
    return Duration.ofSeconds(5).toNanos() * asked.get();
  }

  private Optional<List<String>> answer(String... obstacles) {
    asked.incrementAndGet();
    return Optional.of(List.of(obstacles));
  }

  private static Optional<AgentReport> report(Goal goal) {
    AgentReport usual =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .observationsByNode()
            .report("a");
    AgentMemory memory = MemoryBuilder.aMemory().goal(goal).build();
    return Optional.of(
        new AgentReport(
            usual.node(),
            usual.settings(),
            usual.incarnation(),
            memory,
            usual.facts(),
            usual.asked()));
  }
}
