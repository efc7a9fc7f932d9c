package dev.primacy.manager.control;

import dev.primacy.consensus.codec.ClusterRecordText;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.order.RecordCopy;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Creates the copy of a cluster's record that agents receive with their orders. All nodes of the
 * cluster get the same copy, so it is encoded only once.
 *
 * <p>Not thread-safe: only the control thread uses it.
 */
public final class RecordCopies {

  private record Written(ClusterState record, RecordCopy copy) {}

  private final SortedMap<ClusterId, Written> newest = new TreeMap<>();

  /**
   * @param atMillis the wall-clock time, in milliseconds
   */
  public RecordCopy getOrEncode(ClusterState record, long atMillis) {
    Written known = newest.get(record.id());
    if (known == null || !known.record().equals(record)) {
      known =
          new Written(
              record,
              new RecordCopy(
                  ClusterRecordText.write(new ClusterRecordText.Kept(record, atMillis))));
      newest.put(record.id(), known);
    }
    return known.copy();
  }
}
