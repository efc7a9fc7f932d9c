package dev.primacy.core.cluster;

import static dev.primacy.core.safeguard.Safeguard.ADOPTION_BEGINS_IN_DOUBT;

import dev.primacy.core.cluster.ReplicatedCommand.Adopted;
import dev.primacy.core.cluster.ReplicatedCommand.Release;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.Operation.Adopting;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.Operation.Observing;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What an adoption and a release change in a cluster's record. */
final class AdoptionTransitions {

  private AdoptionTransitions() {}

  static void beginAdoption(Draft draft, Adoption request) {
    // The agents void all grants up to this new number. So even a manager that has missed the
    // release sees that the WAL positions which it remembers no longer describe the nodes' data.
    draft.lastGrant++;
    if (draft.before.isObserved()) {
      draft.operation = new Adopting(request, new Observing(draft.before.releasedPrimary()));
      return;
    }
    Optional<Node.Observed> adopting =
        Optional.of(new Node.Observed(OptionalLong.of(request.token())));
    request
        .standbys()
        .forEach(node -> draft.nodes = draft.nodes.update(node, n -> n.withObserved(adopting)));
    request
        .discarded()
        .forEach(node -> NodeTransitions.discard(draft, node, RebuildJustification.ADOPT));
  }

  static void completeAdoption(Draft draft, Adoption request, Adopted c) {
    boolean isSameDatabase = draft.systemId.equals(OptionalLong.of(request.systemId()));
    draft.lastTimeline = Math.max(isSameDatabase ? draft.lastTimeline : 0, c.takenTimeline());
    draft.orderedTimelines.clear();
    draft.rebuilds = draft.rebuilds.withoutConsent(draft.rebuilds.discardAllowed());
    draft.sitePromotions =
        isSameDatabase
            ? draft.sitePromotions.withOther(Timeline.FIRST, false)
            : SitePromotions.NONE;
    draft.systemId = OptionalLong.of(request.systemId());
    draft.adoptedAt = draft.index;
    // Nobody knows by which rules the primary has acknowledged commits so far.
    if (draft.safeguards.isOn(ADOPTION_BEGINS_IN_DOUBT)) {
      draft.pauses = draft.pauses.withClusterResumed(draft.index);
    }
    for (NodeId node : draft.nodes.ids()) {
      if (request.discarded().contains(node)) {
        NodeTransitions.discard(draft, node, RebuildJustification.ADOPT);
      } else if (request.keepsDataOf(node) || c.empty().contains(node)) {
        markManaged(draft, node);
      } else {
        markObserved(draft, node);
      }
    }
    if (request.standbyCluster()) {
      draft.nodes.ids().stream()
          .filter(request::keepsDataOf)
          .forEach(node -> adoptWithoutGrant(draft, node));
      SiteTransitions.follow(draft, Optional.empty(), List.of());
      draft.operation = ((Following) draft.operation).withLeader(Optional.of(request.primary()));
    } else {
      adoptPrimary(draft, request, c);
    }
  }

  private static void adoptPrimary(Draft draft, Adoption request, Adopted c) {
    draft.epoch = draft.epoch.next();
    draft.operation = new Steady();
    request.standbys().forEach(node -> DurabilityTransitions.issueGrant(draft, node));
    List<SyncStandbyGrant> named =
        c.syncStandbys().stream()
            .distinct()
            .flatMap(node -> draft.nodes.grantOf(node).stream())
            .toList();
    int required = Math.min(named.size(), draft.configuration.policy().synchronousStandbys());
    DurabilityRule rule =
        required == 0 ? DurabilityRule.NONE_REQUIRED : DurabilityRule.anyOf(required, named);
    OperationTransitions.keepRunningPrimary(
        draft, request.primary(), c.lineage(), c.flushed(), rule);
    DurabilityTransitions.changeRule(draft, rule);
  }

  /** The node must count as joined, or the site's first primary would wait for no standby. */
  static void adoptWithoutGrant(Draft draft, NodeId node) {
    markManaged(draft, node);
    draft.nodes = draft.nodes.update(node, Node::asJoined);
  }

  static void markManaged(Draft draft, NodeId node) {
    draft.nodes = draft.nodes.update(node, n -> n.withObserved(Optional.empty()));
  }

  private static void markObserved(Draft draft, NodeId node) {
    draft.nodes =
        draft.nodes.update(node, n -> n.withObserved(Optional.of(Node.Observed.UNTIL_ADOPTED)));
  }

  /** Keeps the primary epochs, so that subscribers keep their topology. */
  static void release(Draft draft, Release c) {
    draft.operation = new Observing(c.primary());
    draft.pauses = Pauses.NONE;
    draft.resumeFailovers();
    draft.history.replaceAll(OperationRecord::supersede);
    draft.nodes = draft.nodes.updateAll(Node::withoutGrant);
    for (NodeId node : draft.nodes.ids()) {
      draft.nodes.find(node).flatMap(Node::observed).ifPresent(_ -> markObserved(draft, node));
    }
  }
}
