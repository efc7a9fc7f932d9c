package dev.primacy.manager;

import dev.primacy.api.v1.ShareProbesRequest;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.ControllerOutput;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.control.RecordCopies;
import dev.primacy.manager.fences.FenceRunner;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.monitor.ConnectionProbe;
import dev.primacy.monitor.Prober;
import dev.primacy.wire.ApiEnums;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the actions that the controllers ask for. Each action is one attempt, and its result
 * comes back as an input.
 */
final class ControllerOutputRunner implements ControlLoop.Effects {

  private static final Logger LOGGER = LoggerFactory.getLogger(ControllerOutputRunner.class);

  private final ManagerId self;
  private final ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log;
  private final AgentStreams agents;
  private final Prober prober;
  private final FenceRunner fences;
  private final PeerManagers peers;
  private final AgentStreams.Inbox inbox;
  private final Metrics metrics;
  private final Duration electionTimeout;
  // The time of day for the audit record. No decision depends on it.
  private final Clock audit;
  private final RecordCopies copies = new RecordCopies();

  ControllerOutputRunner(
      ManagerId self,
      Duration electionTimeout,
      ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
      AgentStreams agents,
      Prober prober,
      FenceRunner fences,
      PeerManagers peers,
      AgentStreams.Inbox inbox,
      Metrics metrics,
      Clock audit) {
    this.self = self;
    this.electionTimeout = electionTimeout;
    this.log = log;
    this.agents = agents;
    this.prober = prober;
    this.fences = fences;
    this.peers = peers;
    this.inbox = inbox;
    this.metrics = metrics;
    this.audit = audit;
  }

  @Override
  public void run(ClusterId cluster, ControllerOutput output) {
    switch (output) {
      case ControllerOutput.Propose propose -> propose(cluster, propose);
      case ControllerOutput.Prove(long ticket) -> proveLeadership(cluster, ticket);
      case ControllerOutput.Send(var node, var order, var record) ->
          agents.send(
              cluster,
              node,
              order.withRecordCopy(copies.getOrEncode(record, audit.millis())),
              record.configuration());
      case ControllerOutput.ProbeNow(var node) -> probe(cluster, node);
      case ControllerOutput.Ask(var standby, var node) ->
          findAddress(cluster, node)
              .ifPresent(a -> agents.requestPeerProbe(cluster, standby, node, a));
      case ControllerOutput.SwitchOff request -> fences.start(cluster, request);
      case ControllerOutput.CancelSwitchOff(var request) -> fences.cancel(cluster, request);
      case ControllerOutput.Waiting(var reason) ->
          LOGGER.debug("cluster={} waiting={}", cluster, reason);
      case ControllerOutput.Judged(var node, var judgement) -> onVerdict(cluster, node, judgement);
    }
  }

  @Override
  public Duration electionTimeout() {
    return electionTimeout;
  }

  @Override
  public SortedMap<NodeId, Duration> fenceCommandTimeouts(ClusterId cluster) {
    return fences.timeouts(cluster);
  }

  private void onVerdict(ClusterId cluster, NodeId node, VerdictWithEvidence judgement) {
    log.state()
        .find(cluster)
        .ifPresent(state ->
            state
                .nodes()
                .ids()
                .forEach(id -> findAddress(cluster, id).ifPresent(prober::prefetchAddress)));
    metrics.increment(
        ManagerMetric.VERDICTS, cluster.name(), ApiEnums.toMetricLabel(judgement.verdict()));
    LOGGER.debug(
        "cluster={} node={} verdict={} evidence={}",
        cluster,
        node,
        judgement.verdict(),
        judgement.evidence());
  }

  private void propose(ClusterId cluster, ControllerOutput.Propose propose) {
    LOGGER.debug("cluster={} propose={} basis={}", cluster, propose.command(), propose.basis());
    Entry entry =
        new Entry(
            new Entry.Change.InCluster(cluster, propose.basis(), propose.command()),
            audit.millis());
    var _ =
        log.submit(entry, propose.term())
            .whenComplete((answer, _) -> {
              if (!(answer instanceof SubmissionResult.Applied)) {
                LOGGER.debug("cluster={} answer={}", cluster, answer);
                LOGGER
                    .atInfo()
                    .addKeyValue("cluster", cluster)
                    .log(
                        "the other managers have not confirmed a decision, so the leader decides again");
              }
              inbox.post(cluster, new ControllerInput.ProposalEnded());
            });
  }

  private void proveLeadership(ClusterId cluster, long ticket) {
    var _ =
        log.confirmLeadership()
            .whenComplete((answer, _) ->
                inbox.post(
                    cluster,
                    answer instanceof SubmissionResult.Applied
                        ? new ControllerInput.Proven(ticket)
                        : new ControllerInput.Unproven(ticket)));
  }

  private void probe(ClusterId cluster, NodeId node) {
    ConnectionProbe limits =
        log.state()
            .find(cluster)
            .map(state -> ConnectionProbe.forDelay(state.policy().times().failoverDelay()))
            .orElse(ConnectionProbe.DEFAULT);
    long since = System.nanoTime();
    findAddress(cluster, node)
        .ifPresent(address ->
            prober.probe(
                address,
                limits,
                result -> {
                  metrics.recordDuration(
                      ManagerMetric.PROBE,
                      Duration.ofNanos(System.nanoTime() - since),
                      cluster.name(),
                      ApiEnums.toMetricLabel(result.answer()));
                  onProbeResult(cluster, node, result);
                }));
  }

  private Optional<Address> findAddress(ClusterId cluster, NodeId node) {
    return log.state()
        .find(cluster)
        .flatMap(state -> state.nodes().find(node))
        .flatMap(n -> Address.parse(n.settings().replicationAddress()));
  }

  private void onProbeResult(ClusterId cluster, NodeId node, ProbeResult probe) {
    inbox.post(cluster, new ControllerInput.Probed(node, probe));
    peers.shareProbe(
        ShareProbesRequest.newBuilder()
            .setObserver(self.name())
            .addProbes(
                dev.primacy.api.v1.Probe.newBuilder()
                    .setCluster(cluster.name())
                    .setNode(node.name())
                    .setAnswer(ApiEnums.PROBE_ANSWER.write(probe.answer())))
            .build());
  }
}
