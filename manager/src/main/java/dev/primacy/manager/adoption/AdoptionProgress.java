package dev.primacy.manager.adoption;

import dev.primacy.api.v1.AdoptionObstacle;
import dev.primacy.api.v1.AdoptionStatus;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Says what an adoption still waits for, and what Primacy guarantees once it is complete. */
public record AdoptionProgress(ClusterView view) {

  private static final long MAX_AWAITED_BYTES = 256L << 20;

  /** Returns nothing for a cluster whose servers were all made by Primacy. */
  public Optional<AdoptionStatus> buildStatus() {
    ClusterState state = view.state();
    if (state.adoptedAt() == 0 && !state.isObserved() && nodes().noneMatch(state::isObserved)) {
      return Optional.empty();
    }
    AdoptionStatus.Builder status =
        AdoptionStatus.newBuilder().addAllWaitsFor(listPendingSteps()).setOutdated(isOutdated());
    if (state.isObserved()) {
      state
          .lastConfirmedEpoch()
          .ifPresent(last -> status.setPublishedPrimary(last.primary().name()));
    } else if (status.getWaitsForCount() == 0) {
      state.provenRule().map(this::describeGuarantees).ifPresent(status::setGuarantees);
    }
    return Optional.of(status.build());
  }

  boolean isOutdated() {
    if (!(view.state().operation() instanceof Operation.Adopting(var request, _))) {
      return false;
    }
    AdoptionPreflight now = new AdoptionPreflight(view, request.discarded());
    return now.findOnlyPrimary().isPresent() && !now.hasPrimaryOf(request);
  }

  private List<String> listPendingSteps() {
    if (isOutdated()) {
      return List.of("the primary has changed since the request, so run primacy adopt again");
    }
    if (view.state().operation() instanceof Operation.Adopting(var request, _)) {
      return listPendingPreparations(request.discarded());
    }
    if (nodes().anyMatch(this::isBeingAdopted)) {
      return listPendingPreparations(List.of());
    }
    if (view.state().isStandbyCluster() && !view.state().isPaused()) {
      return nodes()
          .filter(this::isReconnecting)
          .map(id -> id + ": it does not stream under its new name yet" + describeTrouble(id))
          .toList();
    }
    return view.state()
        .primaryEpoch()
        .filter(this::mayBeAdopted)
        .map(this::listPendingForFirstRule)
        .orElse(List.of());
  }

  private boolean isReconnecting(NodeId id) {
    ClusterState state = view.state();
    return state.nodes().find(id).flatMap(Node::rebuild).isEmpty()
        && !state.isOutOfService(id)
        && !view.isDelayed(id)
        && view.findFreshReport(id)
            .filter(r ->
                r.server() instanceof ObservedServer.Standby standby
                    && !(r.memory().goal().followsOtherSite() && isAttachedByAgent(standby)))
            .isPresent();
  }

  private static boolean isAttachedByAgent(ObservedServer.Standby standby) {
    return standby.getsWal()
        && standby
            .upstream()
            .filter(u -> u.isSource() || u.isStandbyLeader() || !standby.receiving())
            .isPresent();
  }

  private boolean mayBeAdopted(PrimaryEpoch epoch) {
    return epoch.origin() == PrimaryEpoch.Origin.REINSTATED && !view.state().isPaused();
  }

  private boolean isBeingAdopted(NodeId id) {
    return view.state().adoptionToken(id).isPresent();
  }

  private List<String> listPendingPreparations(List<NodeId> discarded) {
    AdoptionPlans plans = new AdoptionPlans(new AdoptionPreflight(view, discarded));
    List<String> missing = new ArrayList<>();
    plans.findClusterObstacle().map(AdoptionObstacle::getProblem).ifPresent(missing::add);
    for (NodeId id : nodes().filter(this::isBeingAdopted).toList()) {
      plans
          .findNodeObstacle(id)
          .map(AdoptionObstacle::getProblem)
          .or(() ->
              AdoptionPreflight.isReady(view, id)
                  ? Optional.empty()
                  : Optional.of("its agent prepares the server" + describeTrouble(id)))
          .ifPresent(words -> missing.add(id + ": " + words));
    }
    return missing.isEmpty() ? List.of("the managers record the adoption") : missing;
  }

  private List<String> listPendingForFirstRule(PrimaryEpoch epoch) {
    Optional<DurabilityRule> rule = view.state().provenRule();
    List<String> missing = new ArrayList<>();
    if (rule.isEmpty()) {
      missing.add(
          epoch.primary()
              + ": Primacy's synchronous_standby_names is not in effect yet"
              + describeTrouble(epoch.primary()));
    }
    List<NodeId> standbys =
        nodes().filter(id -> !id.equals(epoch.primary()) && isAwaited(id)).toList();
    List<NodeId> allowed = new ZonePromise(view.state()).filterAllowed(epoch.primary(), standbys);
    int required = view.state().policy().synchronousStandbys();
    for (NodeId id : standbys) {
      if (DisplayedNode.of(view, id).state() != DisplayedNode.State.STREAMING) {
        missing.add(id + ": it does not stream under its new name yet" + describeTrouble(id));
      } else if (required > 0
          && required <= allowed.size()
          && allowed.contains(id)
          && rule.filter(r -> !r.includes(id)).isPresent()) {
        missing.add(id + ": commits do not wait for it yet");
      }
    }
    return missing;
  }

  /** A clone is not awaited, because copying and catching up may take hours. */
  private boolean isAwaited(NodeId id) {
    ClusterState state = view.state();
    return state.nodes().find(id).flatMap(Node::rebuild).isEmpty()
        && !state.isObserved(id)
        && !state.pauses().isNodePaused(id)
        && !state.hasUpstreamTag(id)
        && view.findReportEvenIfLate(id)
            .filter(r ->
                view.canAcknowledge(id) && !view.isDelayed(id) && isStandbyCloseBehind(r.server()))
            .isPresent();
  }

  private boolean isStandbyCloseBehind(ObservedServer server) {
    return server instanceof ObservedServer.Standby standby
        && view.runningPrimary()
            .filter(primary -> primary.flushed().bytesSince(standby.replayed()) > MAX_AWAITED_BYTES)
            .isEmpty();
  }

  private String describeTrouble(NodeId id) {
    return view.findFreshReport(id)
        .flatMap(report -> report.facts().describeTrouble())
        .map(words -> " (" + words + ")")
        .orElse("");
  }

  /** Says what the policy puts at risk; empty if a failover loses nothing. */
  static String describeRisk(Policy policy) {
    String loss = "an automatic failover may lose " + policy.lossInForce().describe();
    if (policy.synchronousStandbys() > 0) {
      return policy.lossInForce().allowsLoss()
          ? "after a fallback to asynchronous commits, " + loss
          : "";
    }
    return policy.lossInForce().allowsLoss()
        ? "commits wait for no standby, so " + loss
        : "commits wait for no standby, so the last ones can be lost with the primary's host, and the failover then waits for you (failover.max_data_loss)";
  }

  private String describeGuarantees(DurabilityRule rule) {
    Policy policy = view.state().policy();
    int standbys = view.state().nodes().size() - 1;
    if (standbys == 0) {
      return "Primacy starts the server again after a crash. Until you add a standby, there is no failover, and commits are only on this host";
    }
    if (rule.isAsync()) {
      return policy.synchronousStandbys() == 0
          ? describeRisk(policy)
          : "Primacy starts the primary again after a crash. Commits wait for no standby until one has caught up; only then is a failover without loss guaranteed";
    }
    return "a failover loses no acknowledged commit, also none from before the adoption. Commits wait for %d of (%s)%s"
        .formatted(
            rule.required(),
            rule.syncStandbys().stream()
                .map(grant -> grant.node().name())
                .collect(Collectors.joining(" ")),
            policy
                .asyncFallbackDelay(standbys)
                .map(wait ->
                    ", unless standbys are missing for %s (synchronous.fallback)"
                        .formatted(Amounts.formatMillis(wait.toMillis())))
                .orElse(""));
  }

  private Stream<NodeId> nodes() {
    return view.state().nodes().ids().stream();
  }
}
