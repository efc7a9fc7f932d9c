package dev.primacy.core.view;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * When the primaries' leases end, and how long a new one must be.
 *
 * @param ends when the lease of each earlier primary has certainly expired, by this manager's
 *     clock; empty if this manager is not the leader
 * @param shortest how long a lease must be to outlast an election of the managers
 */
public record LeaseTimes(SortedMap<NodeId, MonoTime> ends, Duration shortest) {
  public LeaseTimes {
    ends = Collections.unmodifiableSortedMap(new TreeMap<>(ends));
  }
}
