package dev.primacy.localcluster;

import dev.primacy.operatorclient.ConnectionString;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Records what the playground's test writer saw: each gap in the acknowledged commits, and whether
 * rows were lost.
 */
public final class WriterHistory {

  private final AcknowledgedWriter writer;
  private final List<Failover> failovers = new ArrayList<>();

  /** A gap, and the comparison that was made after it. */
  public record Failover(AcknowledgedWriter.Gap gap, AcknowledgedWriter.Comparison comparison) {}

  /** Starts the writer. */
  WriterHistory(ConnectionString target, Duration betweenRows) throws SQLException {
    writer = new AcknowledgedWriter(target, betweenRows, AcknowledgedWriter.CALL_TIMEOUT);
    writer.begin();
  }

  /** Returns how many rows were acknowledged. */
  public int count() {
    return writer.countAcknowledged();
  }

  /** Returns all gaps that {@link #collectNewFailovers} has returned, oldest first. */
  public List<Failover> failovers() {
    return List.copyOf(failovers);
  }

  /** Returns the gaps that ended since the last call, each with a comparison made now. */
  public List<Failover> collectNewFailovers() {
    List<AcknowledgedWriter.Gap> gaps = writer.gaps();
    List<Failover> fresh = new ArrayList<>();
    for (AcknowledgedWriter.Gap gap : gaps.subList(failovers.size(), gaps.size())) {
      try {
        fresh.add(new Failover(gap, writer.compareOnLastServer()));
      } catch (SQLException e) {
        break; // the primary failed again: compare when there is a new one
      }
    }
    failovers.addAll(fresh);
    return fresh;
  }

  void close() {
    writer.close();
  }
}
