package dev.primacy.simulation.cluster;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.speed.PeerProbeResult.State;
import dev.primacy.core.speed.SpeedMeter;
import dev.primacy.core.speed.Throughput;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Gives an agent's real {@link SpeedMeter} the tests of a simulated disk and network. It also gives
 * the results of the client probes. Only these tests suffer: the server and its connections keep
 * their pace.
 */
public final class SimulatedSpeed {

  /** What a host suffers from. */
  public enum Condition {
    HEALTHY(1, 800),
    DEGRADED_DISK(900, 5),
    BUSY_DISK(900, 3000),
    PACKET_LOSS(1, 80),
    /** A firewall drops some new connections, and open ones lose nothing. */
    DROPS_HANDSHAKES(1, 80),
    DEGRADED_UNUSED_DISK(900, 5),
    CANNOT_FORK(1, 800),
    /** The client probe gets no answer from the port. A test may shut that for the others too. */
    PROBE_BLOCKED(1, 800),
    TOO_MANY_CLIENTS(1, 800),
    /** The client probe gets in only during every other second. */
    LOGIN_STORM(1, 800),
    /** Applications on other hosts log in, even if a test shuts the port for the nodes. */
    ADMITS_APPLICATIONS(1, 800);

    private final int writeMillis;
    private final int operations;

    Condition(int writeMillis, int operations) {
      this.writeMillis = writeMillis;
      this.operations = operations;
    }
  }

  private record PeerState(State state, long sinceMicros) {}

  private final World world;
  private final SortedMap<NodeId, PeerState> peers = new TreeMap<>();
  private Optional<Condition> condition = Optional.empty();
  private Optional<SpeedMeter> meter = Optional.empty();
  private long process;
  private long setAtMicros;
  private Optional<MonoTime> failedAt = Optional.empty();
  private Optional<MonoTime> admittedAt = Optional.empty();
  private MonoTime due = new MonoTime(0);
  private NodeSpeed last = NodeSpeed.UNKNOWN;

  SimulatedSpeed(World world) {
    this.world = world;
  }

  /** Until the first call, the agent measures nothing. */
  public void set(Condition next) {
    condition = Optional.of(next);
    setAtMicros = world.clock().micros();
  }

  AgentReport addTo(AgentReport report) {
    return condition
        .map(own ->
            report.with(
                report
                    .facts()
                    .withCondition(
                        report
                            .facts()
                            .condition()
                            .withSpeed(measure(report, own))
                            .withClientProbe(addTimes(probe(report, own), own, report.asked()))
                            .withPeerProbes(probePeers(report.node())))))
        .orElse(report);
  }

  private List<PeerProbeResult> probePeers(NodeId own) {
    long now = world.clock().micros();
    world
        .agents()
        .forEach((peer, agent) -> {
          State state =
              SimulatedConnectionResults.of(world, agent, own.name()).isFromServer()
                  ? State.REACHED
                  : State.NO_CONNECTION;
          PeerState known = peers.get(peer);
          if (known == null ? state == State.REACHED && !peer.equals(own) : known.state != state) {
            peers.put(peer, new PeerState(state, now));
          }
        });
    return peers.entrySet().stream()
        .map(e ->
            new PeerProbeResult(
                e.getKey(),
                Network.address(e.getKey().name()),
                e.getValue().state(),
                Duration.of(now - e.getValue().sinceMicros(), ChronoUnit.MICROS)))
        .toList();
  }

  private ClientProbeResult addTimes(ClientProbeResult result, Condition own, MonoTime now) {
    if (result.state() == ClientProbeResult.State.FAILED) {
      failedAt = Optional.of(now);
    }
    if (own == Condition.ADMITS_APPLICATIONS) {
      admittedAt = Optional.of(now);
    }
    return result.withTimes(failedAt, admittedAt);
  }

  private ClientProbeResult probe(AgentReport report, Condition own) {
    if (report.server() instanceof ObservedServer.Primary
        && report.memory().goal().asPrimary().isEmpty()
        && !report.memory().goal().equals(new Goal.Paused(Goal.Paused.Serving.WRITES))) {
      return ClientProbeResult.PENDING;
    }
    Duration lasting = Duration.of(world.clock().micros() - setAtMicros, ChronoUnit.MICROS);
    return switch (own) {
      case CANNOT_FORK ->
          new ClientProbeResult(ClientProbeResult.State.HOST_FAULT, "could not fork", lasting);
      case PROBE_BLOCKED ->
          new ClientProbeResult(ClientProbeResult.State.PORT_FAULT, "no answer", lasting);
      case TOO_MANY_CLIENTS ->
          new ClientProbeResult(ClientProbeResult.State.FAILED, "too many clients", lasting);
      case LOGIN_STORM ->
          lasting.toSeconds() % 2 == 0
              ? new ClientProbeResult(ClientProbeResult.State.FAILED, "no answer", Duration.ZERO)
              : ClientProbeResult.SUCCEEDED;
      default -> new ClientProbeResult(ClientProbeResult.State.SUCCEEDED, "", lasting);
    };
  }

  private NodeSpeed measure(AgentReport report, Condition own) {
    Duration window = world.scenario().policy().times().progressTimeout();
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
      tests.addCommit(own == Condition.DEGRADED_UNUSED_DISK ? Duration.ofMillis(1) : write, now);
    }
    if (own == Condition.PACKET_LOSS) {
      tests.addRetransmissions(now);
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
    return condition
            .filter(own -> own == Condition.PACKET_LOSS || own == Condition.DROPS_HANDSHAKES)
            .isPresent()
        && world.random().chance(0.2);
  }
}
