package dev.primacy.wire;

import dev.primacy.api.v1.TimelineEnd;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.wal.Position;

/** Converts a topology to the API message for subscribers. */
public final class TopologyMapper {

  private TopologyMapper() {}

  public static dev.primacy.api.v1.Topology write(ClusterTopology topology) {
    dev.primacy.api.v1.Topology.Builder builder =
        dev.primacy.api.v1.Topology.newBuilder()
            .setCluster(topology.cluster().name())
            .setEpoch(topology.epoch().number())
            .setRevision(topology.revision())
            .setPhase(ApiEnums.PHASE.write(topology.phase()))
            .setBegunEpoch(topology.begun().number());
    topology
        .primary()
        .ifPresent(p ->
            builder.setPrimary(
                TopologyPrimary.newBuilder()
                    .setNode(p.node().name())
                    .setAddress(p.address())
                    .setCertain(p.certain())
                    .addAllTimelineEnds(
                        p.timelineEnds().stream().map(TopologyMapper::writeTimelineEnd).toList())));
    for (ClusterTopology.Member member : topology.nodes()) {
      TopologyNode.Builder node =
          TopologyNode.newBuilder()
              .setName(member.node().name())
              .setAddress(member.address())
              .setRole(ApiEnums.ROLE.write(member.role()))
              .setMayServeReads(member.readable())
              .setZone(member.zone());
      member.lagBytes().ifPresent(node::setLagBytes);
      builder.addNodes(node);
    }
    return builder.build();
  }

  private static TimelineEnd writeTimelineEnd(Position fork) {
    return TimelineEnd.newBuilder()
        .setTimeline(fork.timeline().number())
        .setLsn(fork.lsn().value())
        .build();
  }
}
