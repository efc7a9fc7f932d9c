package dev.primacy.manager.agents;

import static dev.primacy.manager.diagnostics.DiagnosticCode.AGENT_REFUSED;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.PeerProbed;
import dev.primacy.api.v1.ProbePeer;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.RestartServer;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Verification;
import dev.primacy.api.v1.Welcome;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.control.HealthCheckFacts;
import dev.primacy.core.decision.AgentAcceptance;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.config.OtherManagers;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.rpc.CallerCheck;
import dev.primacy.manager.status.VerificationResults;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.OrderMapper;
import dev.primacy.wire.ValueMapper;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the agents' streams to this manager, and decides which agents to accept.
 *
 * <p>Two live streams of different processes may claim the same node. If both agents have a state
 * file and neither was replaced, a host was copied: the node counts as a duplicate, and neither
 * agent is trusted until one stream is gone. An agent without a state file is rejected instead, and
 * the other one is not disturbed.
 */
public final class AgentStreams extends AgentServiceGrpc.AgentServiceImplBase {

  private static final Logger LOGGER = LoggerFactory.getLogger(AgentStreams.class);

  /** A node of a cluster. */
  record Key(ClusterId cluster, NodeId node) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      int byCluster = cluster.compareTo(other.cluster);
      return byCluster != 0 ? byCluster : node.compareTo(other.node);
    }
  }

  /** Takes inputs for the controller of a cluster, on any thread. */
  public interface Inbox {
    void post(ClusterId cluster, ControllerInput input);
  }

  private final ManagerId self;
  private final Supplier<AllClusters> states;
  private final Function<ClusterId, Optional<ClusterView>> views;
  private final Inbox inbox;
  private final Metrics metrics;
  private final Supplier<LogStatus> group;
  private final AgentQueries questions = new AgentQueries(this::send);
  // Guarded by this; the newest stream of a node is the last of its list.
  private final Map<ClusterId, SortedMap<NodeId, List<AgentStream>>> streams = new HashMap<>();
  // Guarded by this. Like the last report, they outlast the stream that brought them.
  private final Map<ClusterId, Map<NodeId, ServerDetails>> details = new HashMap<>();
  private final AgentsOfLostClusters lost = new AgentsOfLostClusters();
  private final RefusedAgents refused = new RefusedAgents();

  /**
   * @param views gives what this manager knows of a cluster
   * @param group this manager's view of its Raft group
   */
  public AgentStreams(
      ManagerId self,
      Supplier<AllClusters> states,
      Function<ClusterId, Optional<ClusterView>> views,
      Inbox inbox,
      Supplier<LogStatus> group,
      Metrics metrics) {
    this.metrics = metrics;
    metrics.registerHistogram(ManagerMetric.PRIMARY_REPORT_INTERVAL);
    this.self = self;
    this.group = group;
    this.states = states;
    this.views = views;
    this.inbox = inbox;
  }

  @Override
  public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> answers) {
    return new AgentStream(this, (ServerCallStreamObserver<ManagerMessage>) answers, metrics);
  }

  /**
   * Sends an order if the node has a stream here. A lost order is repeated after the node's next
   * report.
   */
  public void send(ClusterId cluster, NodeId node, Order order) {
    send(
        new Key(cluster, node),
        ManagerMessage.newBuilder().setOrder(OrderMapper.write(order)).build());
  }

  /** Sends an order together with the cluster's configuration. */
  public void send(
      ClusterId cluster, NodeId node, Order order, ClusterConfiguration configuration) {
    send(
        new Key(cluster, node),
        ManagerMessage.newBuilder()
            .setOrder(
                OrderMapper.write(order).toBuilder()
                    .setConfiguration(ConfigurationMapper.write(configuration)))
            .build());
  }

  private void send(Key node, ManagerMessage message) {
    AgentStream stream = findNewestStream(node);
    if (stream != null && stream.lastReport().filter(last -> isOutdated(node, last)).isEmpty()) {
      stream.send(message);
    }
  }

  /**
   * A frozen agent may have kept its stream while it was replaced, or its cluster was deleted and
   * created again.
   */
  private boolean isOutdated(Key node, AgentReport last) {
    AllClusters all = states.get();
    return wasDeleted(all, node, last)
        || all.find(node.cluster()).filter(last::isReplaced).isPresent();
  }

  /**
   * Whether the agent belongs to a deleted cluster. It must get no order of a new cluster with the
   * same name, because that could replace its data.
   */
  private static boolean wasDeleted(AllClusters all, Key key, AgentReport report) {
    OrderStamp obeyed = report.memory().accepted();
    return report.memory().enrolled()
        && all.wasDeleted(key.cluster(), obeyed.generation(), obeyed.epoch(), obeyed.index());
  }

  /** Returns the nodes of a cluster whose agents have a stream here, even a silent one. */
  public synchronized SortedSet<NodeId> listConnectedNodes(ClusterId cluster) {
    SortedSet<NodeId> nodes = new TreeSet<>(streamsOf(cluster).keySet());
    for (var ofCluster : lost.listClusters(cluster::equals).values()) {
      nodes.addAll(ofCluster);
    }
    return nodes;
  }

  /** Returns the highest feature level that a node's agent knows; empty if it is not connected. */
  public synchronized Optional<Integer> findFeatureLevel(ClusterId cluster, NodeId node) {
    return streamsOf(cluster).getOrDefault(node, List.of()).stream()
        .map(AgentStream::featureLevel)
        .min(Integer::compare);
  }

  /** Returns the certificates of a cluster's agents. */
  public synchronized List<CertificateStatus> listCertificates(ClusterId cluster) {
    return streamsOf(cluster).values().stream()
        .flatMap(List::stream)
        .flatMap(stream -> stream.certificate().stream())
        .toList();
  }

  /** Returns this manager's view of its Raft group. */
  LogStatus group() {
    return group.get();
  }

  /** Returns the agents that were lately refused, and those that claim the same node. */
  public synchronized List<Diagnostic> listRefusedAgents(ClusterState state) {
    List<Diagnostic> found = new ArrayList<>(refused.listProblems(state));
    streamsOf(state.id())
        .forEach((node, all) -> {
          if (all.size() > 1) {
            found.add(AgentRejection.describeDuplicateAgents(node, all));
          }
        });
    return found;
  }

  public AgentQueries questions() {
    return questions;
  }

  /**
   * Asks the agent of {@code standby}, if it has a stream here, to try to connect to another node.
   */
  public void requestPeerProbe(ClusterId cluster, NodeId standby, NodeId node, Address address) {
    ProbePeer ask =
        ProbePeer.newBuilder().setNode(node.name()).setAddress(address.toString()).build();
    send(new Key(cluster, standby), ManagerMessage.newBuilder().setAsk(ask).build());
  }

  /** Asks the agent of a standby, if it has a stream here, to end this start of its server. */
  public void requestRestart(ClusterId cluster, NodeId standby, RestartServer restart) {
    send(new Key(cluster, standby), ManagerMessage.newBuilder().setRestart(restart).build());
  }

  /** Asks the agent of a standby, if it has a stream here, to read the primary's cached pages. */
  public void requestPrewarm(ClusterId cluster, NodeId standby, long number) {
    send(new Key(cluster, standby), ManagerMessage.newBuilder().setPrewarm(number).build());
  }

  /** Asks an agent, if it has a stream here, to begin a verification of the newest backup. */
  public void requestVerification(ClusterId cluster, Verification run) {
    send(
        new Key(cluster, new NodeId(run.getNode())),
        ManagerMessage.newBuilder().setVerify(run).build());
  }

  public void cancelVerification(ClusterId cluster, Verification run) {
    send(
        new Key(cluster, new NodeId(run.getNode())),
        ManagerMessage.newBuilder().setCancelVerification(run.getId()).build());
  }

  /** Takes an agent's slow volumes. Returns false if the stream does not stand for its node. */
  synchronized boolean acceptVolumes(AgentStream stream, Key from, List<VolumeSample> slow) {
    boolean isAccepted =
        streamsOf(from).contains(stream)
            && stream.lastReport().filter(last -> !isOutdated(from, last)).isPresent();
    if (isAccepted) {
      inbox.post(from.cluster(), new ControllerInput.VolumesReported(from.node(), slow));
    }
    return isAccepted;
  }

  /** Takes the result of an agent's attempt to connect to another node. */
  void onProbeAnswer(Key from, PeerProbed answered) {
    if (Names.isName(answered.getNode())) {
      NodeId about = new NodeId(answered.getNode());
      ApiEnums.PROBE_ANSWER
          .find(answered.getAnswer())
          .ifPresent(
              a -> inbox.post(from.cluster(), new ControllerInput.Asked(about, from.node(), a)));
    }
  }

  private synchronized @Nullable AgentStream findNewestStream(Key key) {
    List<AgentStream> all = streamsOf(key);
    return all.isEmpty() ? lost.findNewestStream(key) : all.getLast();
  }

  private SortedMap<NodeId, List<AgentStream>> streamsOf(ClusterId cluster) {
    return streams.getOrDefault(cluster, Collections.emptySortedMap());
  }

  private List<AgentStream> streamsOf(Key key) {
    return streamsOf(key.cluster()).getOrDefault(key.node(), List.of());
  }

  /**
   * Returns the clusters that these managers do not know although agents remember orders for them.
   * Either the record is lost, or this manager has not caught up yet.
   */
  public synchronized SortedMap<ClusterId, SortedSet<NodeId>> listLostClusters() {
    return lost.listClusters(id -> states.get().find(id).isEmpty());
  }

  /**
   * Returns the last reports of a cluster's agents, even if these managers do not know the cluster.
   * A node that two agents claim is left out.
   */
  public synchronized SortedMap<NodeId, AgentReport> collectLastReports(ClusterId cluster) {
    SortedMap<NodeId, AgentReport> heard = lost.collectLastReports(cluster);
    streamsOf(cluster)
        .forEach((node, all) -> {
          if (all.size() == 1) {
            all.getFirst().findFreshReport().ifPresent(report -> heard.put(node, report));
          }
        });
    return heard;
  }

  /**
   * Answers an agent's greeting, or rejects the agent. Returns the node that the agent serves;
   * empty if it was rejected.
   */
  Optional<Key> onHello(AgentStream stream, Hello hello) {
    if (!Names.isName(hello.getCluster()) || !Names.isName(hello.getNode())) {
      stream.refuse(
          Refusal.Reason.BAD_NAME,
          "agent.cluster and agent.node must have the form " + Names.GRAMMAR);
      return Optional.empty();
    }
    Key key = new Key(new ClusterId(hello.getCluster()), new NodeId(hello.getNode()));
    Optional<CertificateHolder> wrongHolder =
        CallerCheck.currentCaller()
            .filter(caller -> !caller.name().equals(key.cluster() + "/" + key.node()));
    if (wrongHolder.isPresent()) {
      stream.refuse(
          Refusal.Reason.NOT_ALLOWED,
          AgentRejection.describeWrongCertificate(key, wrongHolder.get()));
      return Optional.empty();
    }

    stream.send(
        ManagerMessage.newBuilder()
            .setWelcome(
                Welcome.newBuilder()
                    .setManager(self.name())
                    .setFeatureLevel(AllClusters.NEWEST_LEVEL))
            .build());
    return Optional.of(key);
  }

  /**
   * Returns the confirmation for an agent whose reports arrive, with the managers that it has to
   * know. Empty if this manager cannot know whether the agent's primary was replaced: it knows no
   * leader, it is behind the leader or the agent's last order, or its group does not decide on the
   * cluster. Such a group may consist of managers that were removed from another one.
   */
  Optional<ReportsReceived> buildConfirmation(Key key, AgentReport report, LogStatus status) {
    OrderStamp obeyed = report.memory().accepted();
    if (status.leader().isEmpty()
        || (status.role() != LogStatus.Role.LEADER && status.lacksCommittedEntries())) {
      return Optional.empty();
    }
    return states
        .get()
        .find(key.cluster())
        .filter(state -> !state.generation().isBefore(obeyed.generation()))
        .filter(state -> state.revision() >= obeyed.index())
        .map(state ->
            buildConfirmation(status, state.generation())
                .setVerifications(VerificationResults.collect(state, details(state.id())))
                .putAllReplicationAddresses(replicationAddresses(state))
                .putAllClientAddresses(listSeparateClientAddresses(state))
                .setStanding(buildStanding(state, report))
                .setWatchLogins(isClosedPrimary(state, key.node()))
                .build());
  }

  private boolean isClosedPrimary(ClusterState state, NodeId node) {
    return state.primary().equals(Optional.of(node))
        && views
            .apply(state.id())
            .filter(view -> view.fitness().clientAccessOf(node).isClosedToWitnesses())
            .isPresent();
  }

  private static Map<String, String> replicationAddresses(ClusterState state) {
    return state.nodes().ids().stream()
        .collect(
            Collectors.toMap(
                NodeId::name,
                id -> state.nodes().find(id).orElseThrow().settings().replicationAddress()));
  }

  private static Map<String, String> listSeparateClientAddresses(ClusterState state) {
    Map<String, String> addresses = new TreeMap<>();
    state
        .nodes()
        .byId()
        .forEach((id, node) -> {
          if (!node.settings().address().equals(node.settings().replicationAddress())) {
            addresses.put(id.name(), node.settings().address());
          }
        });
    return addresses;
  }

  private NodeStanding buildStanding(ClusterState state, AgentReport own) {
    if (!state.isObserved()) {
      var facts = HealthCheckFacts.ofManaged(state, own, findPrimaryReport(state));
      return OrderMapper.writeStanding(state, own.node(), facts).toBuilder()
          .setLeaderDown(views.apply(state.id()).filter(DisplayedNode::isLeaderDown).isPresent())
          .build();
    }
    List<AgentReport> reports =
        state.nodes().ids().stream()
            .flatMap(node -> Stream.ofNullable(findNewestStream(new Key(state.id(), node))))
            .flatMap(stream -> stream.findFreshReport().stream())
            .toList();
    return OrderMapper.writeStanding(
        state, own.node(), HealthCheckFacts.ofObserved(state, own, reports));
  }

  private Optional<AgentReport> findPrimaryReport(ClusterState state) {
    return state
        .standbyLeader()
        .or(state::primary)
        .map(node -> findNewestStream(new Key(state.id(), node)))
        .flatMap(AgentStream::findFreshReport);
  }

  private static ReportsReceived.Builder buildConfirmation(
      LogStatus status, RecoveryGeneration generation) {
    ReportsReceived.Builder heard = ReportsReceived.newBuilder();
    if (status.hasCommittedMembers()) {
      heard
          .getManagersBuilder()
          .addAllManagers(OtherManagers.toMessages(status))
          .setIndex(Math.max(0, status.membersIndex()))
          .setGeneration(ValueMapper.write(generation));
    }
    return heard;
  }

  /** Takes a report, or rejects the agent that sent it. */
  void onReport(AgentStream stream, Key key, AgentReport report, ServerDetails found) {
    AllClusters all = states.get();
    Optional<ClusterState> state = all.find(key.cluster());
    if (stream.featureLevel() < all.levelInUse()) {
      // An agent below the feature level in use would skip the fields of an order that it does not
      // know.
      onStreamClosed(stream, key);
      stream.refuse(
          Refusal.Reason.NOT_READY,
          "this agent is too old since the upgrade was finished, so the managers reject it; install the version of Primacy that the managers run");
    } else if (wasDeleted(all, key, report)) {
      onStreamClosed(stream, key);
      stream.refuse(Refusal.Reason.UNKNOWN_CLUSTER, AgentRejection.describeDeletedCluster(key));
    } else if (state.isEmpty()) {
      onReportOfUnknownCluster(stream, key, report);
    } else if (acceptOrReject(stream, key, report, state.get())) {
      storeDetails(key, found, state.get());
      inbox.post(key.cluster(), new ControllerInput.Reported(report));
    }
  }

  /** Keeps a node's details, and drops those of removed nodes and deleted clusters. */
  private synchronized void storeDetails(Key key, ServerDetails found, ClusterState state) {
    if (!details.containsKey(key.cluster())) {
      details.keySet().removeIf(cluster -> states.get().find(cluster).isEmpty());
    }
    Map<NodeId, ServerDetails> nodes = details.computeIfAbsent(key.cluster(), _ -> new HashMap<>());
    nodes.keySet().retainAll(state.nodes().ids());
    nodes.put(key.node(), found);
  }

  /**
   * Returns what a cluster's agents last reported only for operators. The controller never sees it.
   */
  public synchronized Map<NodeId, ServerDetails> details(ClusterId cluster) {
    return Map.copyOf(details.getOrDefault(cluster, Map.of()));
  }

  /**
   * Keeps the stream if the agent has heard of a primary, because its copy of the record may be
   * needed. Any other agent has nothing to lose and names the wrong cluster, so it is rejected.
   */
  private synchronized void onReportOfUnknownCluster(
      AgentStream stream, Key key, AgentReport report) {
    if (report.knowsOfAPrimary()) {
      lost.add(key, stream);
    } else {
      close(stream, key);
      stream.refuse(Refusal.Reason.UNKNOWN_CLUSTER, AgentRejection.describeUnknownCluster(key));
    }
  }

  private synchronized boolean acceptOrReject(
      AgentStream stream, Key key, AgentReport report, ClusterState state) {
    lost.remove(key, stream);
    Optional<AgentStream> other = findOtherLiveStream(stream, key);
    return switch (AgentAcceptance.of(state, report, other.isPresent())) {
      case OPEN -> {
        open(stream, key);
        yield true;
      }
      case CLAIMED -> {
        close(stream, key);
        stream.refuse(
            Refusal.Reason.NODE_CLAIMED_TWICE,
            AgentRejection.describeClaimedNode(key, other.map(AgentStream::address).orElse("")));
        yield false;
      }
      case REPLACED -> {
        close(stream, key);
        rejectReplacedAgent(stream, key, report, state);
        yield false;
      }
      case FOREIGN_DATA -> {
        close(stream, key);
        String reason = AgentRejection.describeForeignData(key, report, state.systemId());
        refused.addForeign(
            key,
            AGENT_REFUSED.createFor(
                key.node().name(),
                "the agent of %s was refused: %s".formatted(key.node(), reason),
                ""));
        stream.refuse(Refusal.Reason.FOREIGN_DATA, reason);
        yield false;
      }
    };
  }

  /** The agent goes on running and connecting, so that it keeps its server stopped. */
  private void rejectReplacedAgent(
      AgentStream stream, Key key, AgentReport report, ClusterState state) {
    Diagnostic replaced = AgentRejection.describeReplacedHost(report, stream.describeHost(), state);
    String reason = Diagnostics.describe(replaced);
    if (refused.addReplaced(key, replaced)) {
      LOGGER.atWarn().addKeyValue("cluster", key.cluster()).log("{}", reason);
    }
    Order order = AgentAcceptance.buildOrderForReplacedAgent(state, report);
    stream.send(ManagerMessage.newBuilder().setOrder(OrderMapper.write(order)).build());
    stream.refuse(Refusal.Reason.NAME_TAKEN, reason);
  }

  private Optional<AgentStream> findOtherLiveStream(AgentStream stream, Key key) {
    return streamsOf(key).stream()
        .filter(s -> s != stream && s.instance() != stream.instance() && s.isLive())
        .findFirst();
  }

  private void open(AgentStream stream, Key key) {
    List<AgentStream> all =
        streams
            .computeIfAbsent(key.cluster(), _ -> new TreeMap<>())
            .computeIfAbsent(key.node(), _ -> new ArrayList<>());
    if (all.contains(stream)) {
      if (all.size() > 1) {
        // Post the state again, because the control loop may not have known the cluster before.
        postConnectionState(key, all);
      }
      return;
    }
    all.removeIf(other -> other.instance() == stream.instance() || !other.isLive());
    if (stream.hasStateFile()) {
      all.removeIf(other -> {
        if (!other.hasStateFile()) {
          other.refuse(
              Refusal.Reason.NODE_CLAIMED_TWICE,
              AgentRejection.describeClaimedNode(key, stream.address()));
        }
        return !other.hasStateFile();
      });
    }
    all.add(stream);
    announceConnectionChange(key, all);
  }

  private void close(AgentStream stream, Key key) {
    List<AgentStream> all = streamsOf(key);
    if (all.contains(stream)) {
      all.remove(stream);
      announceConnectionChange(key, all);
      streamsOf(key.cluster()).values().removeIf(List::isEmpty);
      streams.remove(key.cluster(), Map.of());
    }
  }

  synchronized void onStreamClosed(AgentStream stream, Key key) {
    lost.remove(key, stream);
    close(stream, key);
  }

  private void announceConnectionChange(Key key, List<AgentStream> all) {
    if (all.size() > 1) {
      LOGGER
          .atError()
          .addKeyValue("cluster", key.cluster())
          .log("{}", Diagnostics.describe(AgentRejection.describeDuplicateAgents(key.node(), all)));
    }
    postConnectionState(key, all);
  }

  private void postConnectionState(Key key, List<AgentStream> all) {
    inbox.post(
        key.cluster(), new ControllerInput.Connection(key.node(), !all.isEmpty(), all.size() > 1));
  }
}
