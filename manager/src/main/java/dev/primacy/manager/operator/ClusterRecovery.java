package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.RecoverClusterRequest;
import dev.primacy.api.v1.RecoverClusterResponse;
import dev.primacy.api.v1.RecoveryDoubt;
import dev.primacy.consensus.UnreadableException;
import dev.primacy.consensus.codec.ClusterRecordText;
import dev.primacy.consensus.codec.ClusterStateMachine;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.recovery.ClusterRecoverySource;
import dev.primacy.core.recovery.RecoveryPlan;
import dev.primacy.core.report.AgentReport;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.wire.ApiEnums;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes over a cluster whose record these managers have lost. Only the leader does this.
 *
 * <p>First, every agent that answers promises the new generation, and then refuses the orders of
 * all older managers. Only after that are the agents' copies of the record final. The managers
 * continue from the newest one.
 */
final class ClusterRecovery {

  private static final long TIMEOUT_NANOS = 5_000_000_000L;
  private static final long INTERVAL_NANOS = 50_000_000;

  private static final Logger LOGGER = LoggerFactory.getLogger(ClusterRecovery.class);

  /** Sends an order to an agent, if it is connected. */
  interface OrderSender {
    void send(ClusterId cluster, NodeId node, Order order);
  }

  private final Function<ClusterId, SortedMap<NodeId, AgentReport>> lastReports;
  private final BiFunction<ClusterId, List<NodeId>, List<Optional<RecordCopy>>> recordCopies;
  private final OrderSender orders;
  private final Function<ClusterId, Optional<ClusterState>> states;
  private final ReplicatedClusters clusters;
  private final SecureRandom draws = new SecureRandom();

  ClusterRecovery(
      Function<ClusterId, SortedMap<NodeId, AgentReport>> lastReports,
      BiFunction<ClusterId, List<NodeId>, List<Optional<RecordCopy>>> recordCopies,
      OrderSender orders,
      Function<ClusterId, Optional<ClusterState>> states,
      ReplicatedClusters clusters) {
    this.lastReports = lastReports;
    this.recordCopies = recordCopies;
    this.orders = orders;
    this.states = states;
    this.clusters = clusters;
  }

  RecoverClusterResponse handle(RecoverClusterRequest request) {
    ClusterId cluster = parseClusterId(request.getCluster());
    List<ClusterRecoverySource> now = collectSources(cluster, _ -> true);
    if (isObeyed(cluster, now)) {
      return RecoverClusterResponse.newBuilder()
          .setCluster(cluster.name())
          .setRecovered(true)
          .build();
    }
    RecoveryPlan plan = buildPlan(cluster, now);
    List<NodeId> gone = resolveGoneNodes(request, plan);
    if (request.getDryRun() || !plan.isPossible(gone)) {
      return buildResponse(plan, false);
    }
    RecoveryGeneration generation = RecoveryPlan.nextGeneration(now, draws.nextLong());
    List<ClusterRecoverySource> promisedSources = awaitGenerationPromises(cluster, now, generation);
    RecoveryPlan last = buildPlan(cluster, promisedSources);
    if (!last.isPossible(gone)) {
      return buildResponse(last, false);
    }
    RecoverCluster change = last.buildLogEntry(gone, generation);
    LOGGER
        .atWarn()
        .addKeyValue("cluster", cluster)
        .log(
            "the cluster state of epoch {} is recovered from {} at the request of {}; missing nodes: {}",
            last.record().epoch(),
            LogLine.joinWithAnd(last.heard()),
            request.getRequestedBy(),
            LogLine.joinWithAnd(last.missing()));
    // The lost group had the level that its record needs.
    int level = new ClusterStateMachine().levelOf(new Entry(change, 0));
    if (level > AllClusters.FIRST_LEVEL) {
      clusters.commit(new Entry.Change.RaiseFeatureLevel(level));
    }
    return buildResponse(last, clusters.commit(change).result() == AllClusters.Outcome.DONE);
  }

  private static ClusterId parseClusterId(String name) {
    if (!Names.isName(name)) {
      throw Refusal.of(Reason.BAD_NAME, "'%s' is not a valid cluster name".formatted(name))
          .toException();
    }
    return new ClusterId(name);
  }

  private static RecoveryPlan buildPlan(ClusterId cluster, List<ClusterRecoverySource> sources) {
    return RecoveryPlan.of(sources)
        .orElseThrow(() ->
            Refusal.of(
                    Reason.UNKNOWN_CLUSTER,
                    "no agent that answers has a copy of the state of '%1$s'; start all its agents and repeat. A silent host may hold the newest commits, and an adoption without it loses them. Only if every host has lost its agent.state_dir or is gone for good: primacy cluster create %1$s --adopt"
                        .formatted(cluster))
                .toException());
  }

  private static List<NodeId> resolveGoneNodes(RecoverClusterRequest request, RecoveryPlan plan) {
    List<NodeId> gone = new ArrayList<>();
    for (String name : request.getGoneList()) {
      Optional<NodeId> node =
          plan.missing().stream().filter(missing -> missing.name().equals(name)).findFirst();
      gone.add(
          node.orElseThrow(() ->
              Refusal.of(
                      Reason.UNKNOWN_NODE,
                      "%s cannot be declared lost, because it is not missing in %s; missing are %s"
                          .formatted(name, plan.record().id(), plan.missing()))
                  .toException()));
    }
    return gone;
  }

  /**
   * Whether the agents already obey these managers. Then there is nothing to recover, as when a
   * request is repeated.
   */
  private boolean isObeyed(ClusterId cluster, List<ClusterRecoverySource> sources) {
    Optional<ClusterState> known = states.apply(cluster);
    return known.isPresent() && sources.stream().noneMatch(t -> t.report().isBeyond(known.get()));
  }

  private List<ClusterRecoverySource> collectSources(
      ClusterId cluster, Predicate<AgentReport> wanted) {
    SortedMap<NodeId, AgentReport> heard = lastReports.apply(cluster);
    heard.values().removeIf(report -> !report.memory().enrolled() || !wanted.test(report));
    List<NodeId> nodes = List.copyOf(heard.keySet());
    List<Optional<RecordCopy>> records = recordCopies.apply(cluster, nodes);
    List<ClusterRecoverySource> sources = new ArrayList<>();
    for (int i = 0; i < nodes.size(); i++) {
      AgentReport report = Objects.requireNonNull(heard.get(nodes.get(i)));
      records
          .get(i)
          .flatMap(copy -> parseRecordCopy(report.node(), copy))
          .map(kept -> requireSameCluster(cluster, report.node(), kept))
          .ifPresent(kept ->
              sources.add(new ClusterRecoverySource(report, kept.record(), kept.orderedAt())));
    }
    return sources;
  }

  private static Optional<ClusterRecordText.Kept> parseRecordCopy(NodeId node, RecordCopy copy) {
    try {
      return copy.isPresent() ? Optional.of(ClusterRecordText.read(copy.text())) : Optional.empty();
    } catch (UnreadableException e) {
      // Do not skip this node: its record may be the newest, so a recovery without it could forget
      // a primary.
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "the cluster was not recovered, because this version cannot read the copy of the cluster state that %s keeps (%s); install the version of Primacy that the lost managers ran"
                  .formatted(node, e.getMessage()))
          .toException();
    }
  }

  /**
   * Refuses a record of another cluster. The agent's certificate is valid for only one cluster, but
   * the record would be stored under the cluster name that it contains.
   */
  private static ClusterRecordText.Kept requireSameCluster(
      ClusterId cluster, NodeId node, ClusterRecordText.Kept kept) {
    if (!kept.record().id().equals(cluster)) {
      throw Refusal.of(
              Reason.NOT_READY,
              "%s was not recovered, because the agent of %s sent the state of another cluster, '%s'. Its key may be stolen; stop that agent or revoke its certificate, and repeat this command"
                  .formatted(cluster, node, kept.record().id()))
          .toException();
    }
    return kept;
  }

  /**
   * Waits until the agents have promised the generation, and returns the records that they keep
   * afterwards. Nothing else changes for them.
   */
  private List<ClusterRecoverySource> awaitGenerationPromises(
      ClusterId cluster, List<ClusterRecoverySource> asked, RecoveryGeneration generation) {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    Predicate<AgentReport> hasPromised = r -> r.memory().accepted().generation().equals(generation);
    while (deadline - System.nanoTime() > 0) {
      SortedMap<NodeId, AgentReport> heard = lastReports.apply(cluster);
      boolean all =
          asked.stream()
              .map(ClusterRecoverySource::node)
              .allMatch(
                  node -> Optional.ofNullable(heard.get(node)).filter(hasPromised).isPresent());
      if (all) {
        break;
      }
      heard.values().stream()
          .filter(hasPromised.negate())
          .forEach(report ->
              orders.send(cluster, report.node(), Order.forGenerationPromise(generation)));
      LockSupport.parkNanos(INTERVAL_NANOS);
    }
    return collectSources(cluster, hasPromised);
  }

  private static RecoverClusterResponse buildResponse(RecoveryPlan plan, boolean recovered) {
    ClusterState record = plan.record();
    return RecoverClusterResponse.newBuilder()
        .setCluster(record.id().name())
        .setPrimary(
            record.primaryEpochs().isEmpty()
                ? ""
                : record.primaryEpochs().getLast().primary().name())
        .setEpoch(
            record.lastConfirmedEpoch().map(PrimaryEpoch::epoch).map(e -> e.number()).orElse(0L))
        .addAllHeard(plan.heard().stream().map(NodeId::name).toList())
        .addAllMissing(plan.missing().stream().map(NodeId::name).toList())
        .setDoubt(
            plan.doubt()
                .map(ApiEnums.DOUBT::write)
                .orElse(RecoveryDoubt.RECOVERY_DOUBT_UNSPECIFIED))
        .setOrderedAtMillis(plan.orderedAt())
        .setRecovered(recovered)
        .build();
  }
}
