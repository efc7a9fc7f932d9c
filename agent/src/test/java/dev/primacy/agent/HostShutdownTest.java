package dev.primacy.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.node.AgentMemory;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.node.SteppedAgent;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.time.MonoTime;
import dev.primacy.fencing.LeaseFile;
import dev.primacy.fencing.LeaseTimer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class HostShutdownTest {
  private final AtomicInteger asked = new AtomicInteger();

  @Test
  void asksForASwitchoverAsLongAsTheClusterNeedsTheNode() throws Exception {
    HostShutdown.handOverPrimaryRole(
        () -> report(asked.get() < 3 ? new Goal.StopPrimary() : new Goal.Stopped()),
        () -> answer());

    assertThat(asked).hasValue(3);
  }

  /** A switchover that is under way would get a minute. */
  @Test
  @Timeout(40)
  void waitsForAStandbyButThenLetsTheHostShutDown() throws Exception {
    HostShutdown.handOverPrimaryRole(
        () -> report(new Goal.StopPrimary()), () -> answer("no standby streams"));

    assertThat(asked).hasValueGreaterThan(1);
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
          new SlowServer(SteppedAgent.facts(new ObservedServer.Down(false)).build()), leases);

      assertThat(leases.findOverdueLease()).isEmpty();
    }
  }

  private List<String> answer(String... hindrances) {
    asked.incrementAndGet();
    return List.of(hindrances);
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
