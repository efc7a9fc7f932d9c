package dev.primacy.core.cluster;

import static dev.primacy.core.safeguard.Safeguard.DISCARD_VOIDS_DATA;

import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.cluster.ReplicatedCommand.Register;
import dev.primacy.core.cluster.ReplicatedCommand.UpdateSettings;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.rebuild.Rebuilds;
import java.util.List;
import java.util.Optional;

/** What the commands that add, rebuild and remove a node change in a cluster's record. */
final class NodeTransitions {

  private NodeTransitions() {}

  static void registerNode(Draft draft, Register c) {
    Optional<Node.Rebuild> rebuild =
        draft.nodes.find(c.node()).flatMap(Node::rebuild).filter(Node.Rebuild::voidsData);
    Optional<Node.Observed> observed =
        c.observed()
            ? Optional.of(Node.Observed.UNTIL_ADOPTED)
            : draft.nodes.find(c.node()).flatMap(Node::observed);
    boolean joined = draft.nodes.find(c.node()).filter(Node::joined).isPresent();
    draft.nodes =
        draft.nodes.with(
            c.node(),
            new Node(
                c.settings(),
                draft.index,
                c.enrolmentIndex(),
                Optional.empty(),
                rebuild,
                observed,
                joined));
    if (c.outdated()) {
      discardData(
          draft,
          new OrderRebuild(
              c.node(), RebuildReason.MISSED_RECOVERY, RebuildJustification.DISCARDED_BEFORE),
          true);
    }
  }

  static void updateSettings(Draft draft, UpdateSettings c) {
    draft.nodes = draft.nodes.update(c.node(), node -> node.withSettings(c.settings()));
  }

  static void orderRebuild(Draft draft, OrderRebuild c) {
    discardData(draft, c, false);
  }

  /**
   * Orders a rebuild, and lets the managers ignore the node's data until then. These data may hold
   * more WAL than the adopted ones, and would otherwise win the next failover.
   */
  static void discard(Draft draft, NodeId node, RebuildJustification justification) {
    discardData(
        draft,
        new OrderRebuild(node, RebuildReason.DISCARDED, justification),
        draft.safeguards.isOn(DISCARD_VOIDS_DATA));
  }

  /**
   * Records an order to rebuild, whatever its reason. It is also added to the history of rebuilds,
   * unless it is the first copy of a new node.
   */
  static void discardData(Draft draft, OrderRebuild c, boolean voidsData) {
    draft.lastTimeline = Math.max(draft.lastTimeline, c.takenTimeline());
    Node.Rebuild order = new Node.Rebuild(draft.index, c.reason(), voidsData);
    draft.nodes = draft.nodes.update(c.node(), node -> node.withRebuild(order));
    if (c.justification() != RebuildJustification.NO_DATA
        || draft.nodes.find(c.node()).filter(Node::joined).isPresent()) {
      draft.rebuilds =
          draft.rebuilds.with(
              new Rebuilds.Ordered(
                  draft.index, draft.atMillis, c.node(), c.reason(), c.justification(), c.wal()));
    }
  }

  static void remove(Draft draft, NodeId node) {
    draft.nodes = draft.nodes.without(node);
    draft.rebuilds = draft.rebuilds.withoutConsent(List.of(node));
    if (draft.operation instanceof Following f) {
      draft.operation =
          f.withLeader(f.leader().filter(leader -> !leader.equals(node)))
              .withDrill(f.drill().filter(drill -> !drill.node().equals(node)));
    }
    draft.pauses = draft.pauses.without(node);
  }
}
