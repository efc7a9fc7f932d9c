package dev.primacy.client;

import dev.primacy.api.v1.TopologyNode;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts the managers' topology messages to the client library's types. */
final class TopologyMessageReader {

  private TopologyMessageReader() {}

  static Topology read(dev.primacy.api.v1.Topology message) {
    return new Topology(
        message.getCluster(),
        message.getEpoch(),
        message.getBegunEpoch(),
        message.getRevision(),
        readPhase(message.getPhase()),
        message.hasPrimary() ? Optional.of(readPrimary(message)) : Optional.empty(),
        message.getNodesList().stream().map(TopologyMessageReader::readNode).toList());
  }

  private static Topology.Primary readPrimary(dev.primacy.api.v1.Topology message) {
    return new Topology.Primary(
        message.getPrimary().getNode(),
        message.getPrimary().getAddress(),
        message.getPrimary().getCertain(),
        message.getPrimary().getTimelineEndsList().stream()
            .map(end -> new Topology.TimelineEnd(end.getTimeline(), end.getLsn()))
            .toList());
  }

  private static Topology.Node readNode(TopologyNode node) {
    return new Topology.Node(
        node.getName(),
        node.getAddress(),
        node.getMayServeReads(),
        node.hasLagBytes() ? OptionalLong.of(node.getLagBytes()) : OptionalLong.empty(),
        node.getZone());
  }

  private static Topology.Phase readPhase(dev.primacy.api.v1.Phase phase) {
    return switch (phase) {
      case PHASE_CREATED, PHASE_OBSERVING, PHASE_ADOPTING -> Topology.Phase.CREATED;
      case PHASE_FOLLOWING -> Topology.Phase.FOLLOWING;
      case PHASE_BOOTSTRAPPING -> Topology.Phase.BOOTSTRAPPING;
      case PHASE_STEADY -> Topology.Phase.STEADY;
      case PHASE_PREPARING_SWITCHOVER -> Topology.Phase.PREPARING_SWITCHOVER;
      case PHASE_STOPPING_PRIMARY -> Topology.Phase.STOPPING_PRIMARY;
      case PHASE_CHOOSING_PRIMARY -> Topology.Phase.CHOOSING_PRIMARY;
      case PHASE_PROMOTING -> Topology.Phase.PROMOTING;
      case PHASE_UNSPECIFIED, UNRECOGNIZED -> Topology.Phase.UNKNOWN;
    };
  }
}
