package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.order.RecordCopy;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/**
 * The cluster records that simulated agents received with their orders. The copy that an agent
 * stores holds only the record's number.
 */
public final class SimulatedRecordCopies {

  private static final int OPERATIONS = 3;

  // Keyed by identity, because the log has one object for each of its states.
  private final IdentityHashMap<ClusterState, Integer> numbers = new IdentityHashMap<>();
  private final List<ClusterState> copies = new ArrayList<>();
  private int newest = -1;

  RecordCopy copyOf(ClusterState record) {
    int number =
        numbers.computeIfAbsent(
            record,
            _ -> {
              copies.add(record.withLastOperations(OPERATIONS));
              return copies.size() - 1;
            });
    return new RecordCopy(Integer.toString(number));
  }

  public ClusterState read(RecordCopy copy) {
    return copies.get(Integer.parseInt(copy.text()));
  }

  /** An agent has stored this record on disk. */
  public void kept(RecordCopy copy) {
    if (copy.isPresent() && (newest < 0 || copies.get(newest).revision() < read(copy).revision())) {
      newest = Integer.parseInt(copy.text());
    }
  }

  /** Whether no agent has ever stored a newer record. */
  public boolean isNewest(ClusterState record) {
    return newest >= 0 && copies.get(newest).revision() <= record.revision();
  }

  /** An operator accepts that the newest record is lost. Any other will do then. */
  public void discardNewest() {
    newest = 0;
  }
}
