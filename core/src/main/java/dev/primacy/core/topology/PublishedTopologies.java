package dev.primacy.core.topology;

import dev.primacy.core.id.ClusterId;
import java.util.Collection;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The topologies that a manager offers to its subscribers. No cluster's topology ever goes back
 * (I10).
 *
 * @param version rises with each publication, also if nothing has changed; it has a meaning only
 *     within this manager's process
 */
public record PublishedTopologies(
    long version, NavigableMap<ClusterId, VersionedTopology> clusters) {

  public static final PublishedTopologies NONE = new PublishedTopologies(0, new TreeMap<>());

  /** A topology, and the version in which it was published. */
  public record VersionedTopology(ClusterTopology topology, long version) {}

  public PublishedTopologies {
    clusters = Collections.unmodifiableNavigableMap(new TreeMap<>(clusters));
  }

  /** Returns the next version. A topology that is unchanged, or older than before, is ignored. */
  public PublishedTopologies with(Collection<ClusterTopology> topologies) {
    TreeMap<ClusterId, VersionedTopology> next = new TreeMap<>(clusters);
    for (ClusterTopology topology : topologies) {
      VersionedTopology before = next.get(topology.cluster());
      if (before == null || replaces(topology, before.topology())) {
        next.put(topology.cluster(), new VersionedTopology(topology, version + 1));
      }
    }
    return new PublishedTopologies(version + 1, next);
  }

  private static boolean replaces(ClusterTopology topology, ClusterTopology before) {
    return !topology.point().isBefore(before.point()) && !topology.equals(before);
  }

  /** Returns the next version, which lacks this cluster. */
  public PublishedTopologies without(ClusterId cluster) {
    TreeMap<ClusterId, VersionedTopology> next = new TreeMap<>(clusters);
    next.remove(cluster);
    return new PublishedTopologies(version + 1, next);
  }

  boolean hasReached(ClusterId cluster, ClusterTopology.Point point) {
    VersionedTopology known = clusters.get(cluster);
    return known != null && !known.topology().point().isBefore(point);
  }
}
