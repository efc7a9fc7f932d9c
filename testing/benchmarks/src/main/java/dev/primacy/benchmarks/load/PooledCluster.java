package dev.primacy.benchmarks.load;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.FailoverCluster;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.LoopDisks;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** A cluster on disks with limits, behind a PgBouncer that follows its primary. */
public interface PooledCluster extends AutoCloseable {
  /** A superuser with the application's password. */
  String ADMINISTRATOR = "administrator";

  /** Reads the clients' table and its index into the shared buffers. */
  String PREWARM = "select pg_prewarm('pgbench_accounts'), pg_prewarm('pgbench_accounts_pkey')";

  /** Starts the cluster and PgBouncer, and creates the {@link #ADMINISTRATOR}. */
  void startWithPooler(Duration limit) throws IOException, SQLException;

  FailoverCluster failoverCluster();

  LoopDisks disks();

  HostNetworkNamespaces networks();

  /** Prewarms a standby in the way that suits the tool, and begins a switchover to it. */
  Repair switchOver();

  Repair cutPower(int host);

  /**
   * Moves the leader of the consensus group away from the primary, and lets the tool forget earlier
   * failovers.
   */
  void prepareTrial(Duration limit);

  /** Returns the tool's present problems and warnings. */
  default List<Diagnostic> listDiagnostics() {
    return List.of();
  }

  /** Stops everything. The files stay. It may be called twice. */
  @Override
  void close();
}
