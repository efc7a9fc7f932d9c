package dev.primacy.core.config;

import dev.primacy.core.id.NodeId;
import java.util.Optional;

/**
 * One node's settings, as configured on its host.
 *
 * @param address {@code host:port} for clients
 * @param replicationAddress {@code host:port} from which other nodes stream
 * @param acknowledge whether it may be a synchronous standby
 * @param reads whether it may serve reads
 * @param upstream the node that it follows instead of the primary
 * @param cloneSource whether other nodes are cloned from it rather than from the primary
 * @param zone its availability zone; empty if not set
 */
public record NodeSettings(
    String address,
    String replicationAddress,
    boolean acknowledge,
    boolean reads,
    Optional<NodeId> upstream,
    boolean cloneSource,
    PromotionPriority promotion,
    String zone) {

  /** The default settings of a node with this address. */
  public static NodeSettings forAddress(String address) {
    return new NodeSettings(
        address, address, true, true, Optional.empty(), false, PromotionPriority.NEUTRAL, "");
  }

  public NodeSettings withUpstream(Optional<NodeId> next) {
    return new NodeSettings(
        address, replicationAddress, acknowledge, reads, next, cloneSource, promotion, zone);
  }

  /** Returns these addresses with the tags of {@code other}. */
  public NodeSettings withTagsOf(NodeSettings other) {
    return new NodeSettings(
        address,
        replicationAddress,
        other.acknowledge,
        other.reads,
        other.upstream,
        other.cloneSource,
        other.promotion,
        other.zone);
  }
}
