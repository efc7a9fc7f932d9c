package dev.primacy.benchmarks.fleet;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.PeerProbed;
import dev.primacy.api.v1.ProbePeer;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.node.AgentAction;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.time.MonoTime;
import dev.primacy.simulation.engine.SimulatedProcess;
import dev.primacy.simulation.postgres.SimulatedEffectAttempt;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedServer;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.OrderMapper;
import dev.primacy.wire.ValueMapper;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The agent of a simulated server. It runs the production {@link AgentLoop} at the production pace,
 * and has a gRPC connection to each manager. Its cluster is synchronous, so it needs no lease.
 */
final class FleetAgent {

  private static final long INCARNATION = 1;
  private static final long OBSERVATION_MICROS = 1000;
  private static final long SAVE_MICROS = 2000;
  private static final long MUTE_PROBE_MICROS = 800_000;

  private final Fleet fleet;
  private final FleetCluster cluster;
  private final SimulatedHost host;
  private final SimulatedServer server;
  private final SimulatedProcess process;
  private final ProbedPort port;
  private final AgentLoop loop;
  private final List<FleetLink> links = new ArrayList<>();
  private final Set<String> probing = new HashSet<>();
  private Optional<MonoTime> wakeAt = Optional.empty();
  private boolean isEffectCancelled;
  private volatile long epoch;

  FleetAgent(Fleet fleet, FleetCluster cluster, ClusterId id, SimulatedHost host, InetAddress own)
      throws IOException {
    this.fleet = fleet;
    this.cluster = cluster;
    this.host = host;
    server = new SimulatedServer(host);
    process = new SimulatedProcess(fleet.clock(), cluster.random(), OBSERVATION_MICROS);
    port = new ProbedPort(own);
    NodeSettings settings = NodeSettings.forAddress(port.address());
    loop =
        new AgentLoop(
            new NodeController(
                host.id(), settings, AgentMemory.UNENROLLED, Optional.empty(), INCARNATION),
            AgentLoop.Pace.DEFAULT);
    Hello hello =
        Hello.newBuilder()
            .setCluster(id.name())
            .setNode(host.id().name())
            .setInstance(INCARNATION)
            .setFeatureLevel(AllClusters.NEWEST_LEVEL)
            .setSettings(ValueMapper.write(settings))
            .build();
    ChannelCredentials credentials = fleet.credentials(id, host.id());
    for (Address manager : fleet.managers()) {
      links.add(new FleetLink(fleet, own, manager, credentials, hello, this::received));
    }
  }

  void start() {
    host.onEnd(() -> later(OBSERVATION_MICROS, new AgentEvent.ServerChanged()));
    links.forEach(FleetLink::dial);
    take(new AgentEvent.TimePassed());
  }

  SimulatedHost host() {
    return host;
  }

  String address() {
    return port.address();
  }

  /** Returns the highest epoch that it has promised. Any thread may call this. */
  long epoch() {
    return epoch;
  }

  void freezeHost() {
    process.freeze();
    host.freeze();
    port.answer(Answer.MUTE);
  }

  void thawHost() {
    host.thaw();
    process.thaw();
    showServer();
  }

  private void showServer() {
    port.answer(host.answers() ? Answer.ANSWERED : Answer.REFUSED);
  }

  private void received(ManagerMessage message) {
    process.whenRunning(() -> {
      if (message.hasOrder()) {
        take(new AgentEvent.OrderReceived(OrderMapper.read(message.getOrder()).orElseThrow()));
      } else if (message.hasHeard()) {
        take(new AgentEvent.ManagerHeard());
      } else if (message.hasInspect()) {
        send(
            AgentMessage.newBuilder()
                .setInspected(
                    ActivityFound.newBuilder()
                        .setQuestion(message.getInspect().getQuestion())
                        .setFound(ServerActivity.getDefaultInstance()))
                .build());
      } else if (message.hasAsk()) {
        probe(message.getAsk());
        take(new AgentEvent.ServerChanged());
      }
    });
  }

  private void probe(ProbePeer ask) {
    if (!probing.add(ask.getNode())) {
      return;
    }
    Answer answer = cluster.agentAt(ask.getAddress()).orElseThrow().port.answer();
    PeerProbed.Builder probed =
        PeerProbed.newBuilder()
            .setNode(ask.getNode())
            .setAnswer(ApiEnums.PROBE_ANSWER.write(answer));
    process.later(
        answer == Answer.MUTE ? MUTE_PROBE_MICROS : OBSERVATION_MICROS,
        () -> {
          probing.remove(ask.getNode());
          send(AgentMessage.newBuilder().setAnswered(probed).build());
        });
  }

  private void take(AgentEvent event) {
    loop.handle(event, now()).forEach(this::carryOut);
  }

  private void later(long micros, AgentEvent event) {
    process.later(micros, () -> take(event));
  }

  private void carryOut(AgentAction action) {
    switch (action) {
      case AgentAction.Observe _ -> process.later(OBSERVATION_MICROS, this::observe);
      case AgentAction.Save _ -> later(SAVE_MICROS, new AgentEvent.MemorySaved());
      case AgentAction.Perform(var effect) -> {
        isEffectCancelled = false;
        advance(server.begin(effect));
      }
      case AgentAction.CancelEffect _ -> isEffectCancelled = true;
      case AgentAction.Publish(var report) -> publish(report);
      case AgentAction.KeepLease _, AgentAction.AskNodes _ -> {}
      case AgentAction.WakeAt(var time) -> wakeAt(time);
    }
  }

  private void observe() {
    server.setGoal(loop.memory().goal());
    showServer();
    take(new AgentEvent.ObservationFinished(server.observeAndMaintain()));
  }

  private void advance(SimulatedEffectAttempt attempt) {
    process.later(
        FleetCluster.DURATIONS.step(),
        () -> {
          switch (isEffectCancelled ? attempt.cancel() : attempt.advance()) {
            case GOING -> advance(attempt);
            case DONE -> take(new AgentEvent.EffectFinished(true));
            case FAILED -> take(new AgentEvent.EffectFinished(false));
          }
        });
  }

  private void wakeAt(MonoTime time) {
    if (!wakeAt.equals(Optional.of(time))) {
      wakeAt = Optional.of(time);
      later(Math.ceilDiv(time.nanos() - now().nanos(), 1000), new AgentEvent.TimePassed());
    }
  }

  private void publish(AgentReport report) {
    epoch = report.promisedEpoch().number();
    var message = FleetReports.write(report);
    links.forEach(link -> link.sendReport(message));
  }

  private void send(AgentMessage message) {
    links.forEach(link -> link.send(message));
  }

  private MonoTime now() {
    return new MonoTime(fleet.clock().micros() * 1000);
  }

  void close() {
    links.forEach(FleetLink::close);
    port.close();
  }
}
