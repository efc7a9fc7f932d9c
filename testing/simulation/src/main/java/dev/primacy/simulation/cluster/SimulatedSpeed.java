package dev.primacy.simulation.cluster;

import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.SpeedMeter;
import dev.primacy.core.speed.Throughput;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;

/**
 * Gives an agent's real {@link SpeedMeter} the tests of a simulated disk and cable. Only these
 * tests are slow: the server and its connections keep their pace.
 */
public final class SimulatedSpeed {

  /** What a host suffers from. */
  public enum Condition {
    WELL(1, 800),
    SICK_DISK(900, 5),
    BUSY_DISK(900, 3000),
    LOSSY_CABLE(1, 80);

    private final int writeMillis;
    private final int operations;

    Condition(int writeMillis, int operations) {
      this.writeMillis = writeMillis;
      this.operations = operations;
    }
  }

  private final World world;
  private Optional<Condition> condition = Optional.empty();
  private Optional<SpeedMeter> meter = Optional.empty();
  private long process;
  private MonoTime due = new MonoTime(0);
  private NodeSpeed last = NodeSpeed.UNKNOWN;

  SimulatedSpeed(World world) {
    this.world = world;
  }

  /** Until the first call, the agent measures nothing. */
  public void set(Condition next) {
    condition = Optional.of(next);
  }

  AgentReport addTo(AgentReport report) {
    return condition
        .map(own ->
            report.with(
                report
                    .facts()
                    .withCondition(report.facts().condition().withSpeed(measure(report, own)))))
        .orElse(report);
  }

  private NodeSpeed measure(AgentReport report, Condition own) {
    Duration window = world.scenario().policy().times().stuck();
    MonoTime now = report.asked();
    if (meter.isEmpty() || process != report.incarnation().agent()) {
      process = report.incarnation().agent();
      meter = Optional.of(new SpeedMeter(window));
    } else if (now.isBefore(due)) {
      return last;
    }
    due = now.plus(window.dividedBy(12));
    SpeedMeter tests = meter.get();
    Duration write = Duration.ofMillis(own.writeMillis);
    tests.addWrite("data", write, Optional.of(new Throughput(own.operations, 0)), now);
    if (report.server() instanceof ObservedServer.Primary) {
      tests.addCommit(write, now);
    }
    world
        .agents()
        .forEach((peer, agent) -> {
          for (int i = 0; i < 5 && !peer.equals(report.node()); i++) {
            boolean isLost = losesPacket() || agent.speed().losesPacket() || !agent.isPowered();
            tests.addHandshake(
                peer.name(),
                Optional.of(Duration.ofMillis(1)).filter(_ -> !isLost),
                Optional.of(new Throughput(0, 0)),
                now);
          }
        });
    last = tests.measure(now);
    return last;
  }

  private boolean losesPacket() {
    return condition.equals(Optional.of(Condition.LOSSY_CABLE)) && world.random().chance(0.2);
  }
}
