package dev.primacy.client;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.TimelineEnd;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;

/**
 * Converts the client library's topology to the API's message, so that commands can print it for
 * scripts.
 */
public final class TopologyMessageWriter {

  private TopologyMessageWriter() {}

  public static dev.primacy.api.v1.Topology write(Topology topology) {
    var message =
        dev.primacy.api.v1.Topology.newBuilder()
            .setCluster(topology.cluster())
            .setEpoch(topology.epoch())
            .setBegunEpoch(topology.begunEpoch())
            .setRevision(topology.revision())
            .setPhase(writePhase(topology.phase()));
    topology
        .primary()
        .ifPresent(primary ->
            message.setPrimary(
                TopologyPrimary.newBuilder()
                    .setNode(primary.node())
                    .setAddress(primary.address())
                    .setCertain(primary.certain())
                    .addAllTimelineEnds(
                        primary.timelineEnds().stream()
                            .map(TopologyMessageWriter::writeTimelineEnd)
                            .toList())));
    topology.nodes().forEach(node -> message.addNodes(writeNode(node, topology)));
    return message.build();
  }

  private static TopologyNode writeNode(Topology.Node node, Topology topology) {
    boolean isPrimary = topology.primary().filter(p -> p.node().equals(node.name())).isPresent();
    TopologyNode.Builder message =
        TopologyNode.newBuilder()
            .setName(node.name())
            .setAddress(node.address())
            .setRole(isPrimary ? Role.ROLE_PRIMARY : Role.ROLE_STANDBY)
            .setMayServeReads(node.mayServeReads())
            .setZone(node.zone());
    node.lagBytes().ifPresent(message::setLagBytes);
    return message.build();
  }

  private static Phase writePhase(Topology.Phase phase) {
    return switch (phase) {
      case CREATED -> Phase.PHASE_CREATED;
      case BOOTSTRAPPING -> Phase.PHASE_BOOTSTRAPPING;
      case STEADY -> Phase.PHASE_STEADY;
      case CHOOSING_PRIMARY -> Phase.PHASE_CHOOSING_PRIMARY;
      case PROMOTING -> Phase.PHASE_PROMOTING;
      case PREPARING_SWITCHOVER -> Phase.PHASE_PREPARING_SWITCHOVER;
      case STOPPING_PRIMARY -> Phase.PHASE_STOPPING_PRIMARY;
      case FOLLOWING -> Phase.PHASE_FOLLOWING;
      case UNKNOWN -> Phase.PHASE_UNSPECIFIED;
    };
  }

  private static TimelineEnd writeTimelineEnd(Topology.TimelineEnd end) {
    return TimelineEnd.newBuilder().setTimeline(end.timeline()).setLsn(end.lsn()).build();
  }
}
