package dev.primacy.client;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * One cluster's primary and standbys, as an application needs them.
 *
 * @param epoch the newest confirmed epoch; 0 before the first primary
 * @param begunEpoch the newest epoch that was begun; higher than {@code epoch} while the primary is
 *     being replaced
 * @param revision a number that grows with each change of the managers' record of the cluster
 * @param primary the primary of {@code epoch}; empty before the first one, and in a standby cluster
 * @param nodes all nodes including the primary, ordered by name
 */
public record Topology(
    String cluster,
    long epoch,
    long begunEpoch,
    long revision,
    Phase phase,
    Optional<Primary> primary,
    List<Node> nodes) {

  /** The current phase of a cluster. */
  public enum Phase {
    /** The cluster has a name, but no primary yet. */
    CREATED,
    /** The cluster's first primary is being created. */
    BOOTSTRAPPING,
    /** A confirmed primary serves, and no operation is under way. */
    STEADY,
    /** The next epoch has begun, but no node is chosen yet. */
    CHOOSING_PRIMARY,
    /** A node is chosen, but not confirmed as primary yet. */
    PROMOTING,
    /** A switchover is being prepared, and the primary still serves. */
    PREPARING_SWITCHOVER,
    /** The primary is being stopped for a switchover. */
    STOPPING_PRIMARY,
    /** The cluster is a standby cluster of another site, and has no primary. */
    FOLLOWING,
    /** A phase that this version of the client does not know. */
    UNKNOWN
  }

  /**
   * The cluster's primary.
   *
   * @param address {@code host:port}
   * @param certain false while the primary is being replaced: it may be gone, or come back
   * @param timelineEnds where the last eight timelines before its own ended, oldest first
   */
  public record Primary(
      String node, String address, boolean certain, List<TimelineEnd> timelineEnds) {}

  /** The WAL position, in bytes, at which the next timeline forked off from this one. */
  public record TimelineEnd(long timeline, long lsn) {}

  /**
   * A node of the cluster.
   *
   * @param address {@code host:port}
   * @param mayServeReads whether the node can serve reads that may be slightly outdated
   * @param lagBytes how many bytes of WAL the node still has to replay; empty if unknown, and for
   *     the primary
   * @param zone the zone in which the node runs; empty if not configured
   */
  public record Node(
      String name, String address, boolean mayServeReads, OptionalLong lagBytes, String zone) {}

  public Topology {
    nodes = List.copyOf(nodes);
  }

  /** The standbys that can serve reads that may be slightly outdated. */
  public List<Node> readableStandbys() {
    return nodes.stream()
        .filter(Node::mayServeReads)
        .filter(node -> primary.filter(p -> p.node().equals(node.name())).isEmpty())
        .toList();
  }

  boolean isPrimaryAt(String address) {
    return primary.filter(p -> p.address().equals(address)).isPresent();
  }

  /** Compares the epoch first: after a newer epoch was seen, no topology of an older one counts. */
  boolean isOlderThan(Topology other) {
    return epoch != other.epoch ? epoch < other.epoch : revision < other.revision;
  }
}
