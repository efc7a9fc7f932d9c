package dev.primacy.core.topology;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.topology.ClusterTopology.Point;
import dev.primacy.core.topology.PublishedTopologies.VersionedTopology;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What one subscriber has asked for, and how far it has come.
 *
 * <p>An update gives it the newest state of each cluster that has changed, not every state in
 * between. The update is sent in small parts, in order of cluster. So a subscriber that stops
 * reading costs little memory, however many clusters there are.
 *
 * @param only the one cluster that it wants; empty for all clusters
 * @param ahead the points that the subscriber has seen elsewhere, and that this manager has not
 *     reached. The subscriber is sent nothing older (I10).
 * @param sentVersion the subscriber was sent all changes up to this version of the {@link
 *     PublishedTopologies}
 * @param unfinished the update of which it has got only some parts
 */
public record TopologySubscriber(
    Optional<ClusterId> only,
    SortedMap<ClusterId, Point> ahead,
    long sentVersion,
    Optional<UnfinishedUpdate> unfinished) {

  /**
   * With this size, a usual part has 1 to 2 KiB, and the parts for 6,000 stalled subscribers fit
   * into the network buffers.
   */
  public static final int CLUSTERS_PER_PART = 4;

  /** An update that began at a version, and continues with a cluster. */
  public record UnfinishedUpdate(long version, ClusterId next) {}

  /** The topologies to send together, and the subscriber after it was sent them. */
  public record UpdatePart(List<ClusterTopology> topologies, TopologySubscriber after) {
    public UpdatePart {
      topologies = List.copyOf(topologies);
    }
  }

  public TopologySubscriber {
    ahead = Collections.unmodifiableSortedMap(new TreeMap<>(ahead));
  }

  /**
   * Creates a subscriber that has just connected.
   *
   * @param seen the newest point of each cluster that it has seen, from any manager
   */
  public static TopologySubscriber of(
      Optional<ClusterId> only, SortedMap<ClusterId, Point> seen, PublishedTopologies published) {
    return new TopologySubscriber(only, filterNotReached(seen, published), 0, Optional.empty());
  }

  public boolean isSubscribedTo(ClusterId cluster) {
    return only.isEmpty() || only.get().equals(cluster);
  }

  /** Whether nothing is left to send. */
  public boolean isUpToDate(PublishedTopologies published) {
    return sentVersion == published.version();
  }

  /**
   * Returns the next part of the unfinished update, or else the first part of a new one.
   *
   * @param published must not be older than in the previous call
   */
  public UpdatePart takeNextUpdatePart(PublishedTopologies published) {
    SortedMap<ClusterId, Point> stillAhead = filterNotReached(ahead, published);
    // Clusters that this update has passed may have changed since. The next update sends them.
    long startVersion = unfinished.isEmpty() ? published.version() : unfinished.get().version();
    List<ClusterTopology> due = new ArrayList<>();
    for (VersionedTopology known : listUnsent(published)) {
      ClusterId cluster = known.topology().cluster();
      if (known.version() <= sentVersion || stillAhead.containsKey(cluster)) {
        continue;
      }
      if (due.size() == CLUSTERS_PER_PART) {
        Optional<UnfinishedUpdate> rest = Optional.of(new UnfinishedUpdate(startVersion, cluster));
        return new UpdatePart(due, new TopologySubscriber(only, stillAhead, sentVersion, rest));
      }
      due.add(known.topology());
    }
    return new UpdatePart(
        due, new TopologySubscriber(only, stillAhead, startVersion, Optional.empty()));
  }

  private Collection<VersionedTopology> listUnsent(PublishedTopologies published) {
    if (only.isPresent()) {
      return published.clusters().subMap(only.get(), true, only.get(), true).values();
    }
    return unfinished.isEmpty()
        ? published.clusters().values()
        : published.clusters().tailMap(unfinished.get().next()).values();
  }

  private static SortedMap<ClusterId, Point> filterNotReached(
      SortedMap<ClusterId, Point> points, PublishedTopologies published) {
    SortedMap<ClusterId, Point> left = new TreeMap<>(points);
    left.entrySet().removeIf(point -> published.hasReached(point.getKey(), point.getValue()));
    return left;
  }
}
