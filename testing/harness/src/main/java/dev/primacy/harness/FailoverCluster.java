package dev.primacy.harness;

import dev.primacy.api.v1.OperationRecord;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.operatorclient.ConnectionString;
import java.time.Duration;
import java.util.Optional;

/** What a {@link Trial} needs of a cluster, whichever failover tool runs it. */
public interface FailoverCluster {

  ConnectionString connectionString();

  /** Waits until all is healthy, with the primary on the host where the scenario needs it. */
  void arrange(FaultScenario scenario, Duration limit);

  Repair inject(FaultScenario scenario);

  /** Waits until all standbys stream, and the cluster would survive the next fault. */
  void awaitSteady(Duration limit);

  /** Returns a number that begins at 1, and rises with each change of primary. */
  long epoch();

  /** Returns the record of the last change of primary; empty if the tool keeps none. */
  Optional<OperationRecord> lastOperation();
}
