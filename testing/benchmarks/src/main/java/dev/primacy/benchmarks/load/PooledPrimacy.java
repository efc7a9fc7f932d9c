package dev.primacy.benchmarks.load;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Severity;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.benchmarks.fixtures.PoolerProcesses;
import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.cli.cluster.SwitchoverRequests;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.FailoverCluster;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.harness.LoopDisks;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A cluster under Primacy and PgBouncer with its adapter. */
public final class PooledPrimacy implements PooledCluster {
  private final ClusterUnderTest testbed;
  private final ChaosCluster cluster;
  private final String buffers;
  private final Timeouts timeouts;
  private final PoolerProcesses pooler = new PoolerProcesses();

  public PooledPrimacy(
      LocalClusterLayout.Spec spec, LoopDisks disks, String buffers, Timeouts timeouts) {
    this.testbed = ClusterUnderTest.prepare(spec, true).withDisks(disks);
    this.cluster = testbed.cluster();
    this.buffers = buffers;
    this.timeouts = timeouts;
  }

  @Override
  public void startWithPooler(Duration limit) throws IOException {
    disks().build(cluster);
    for (PlannedNode node : cluster.plan().nodes()) {
      Files.writeString(
          node.configFile(),
          Files.readString(node.configFile())
              .replaceFirst("shared_buffers: \\w+", "shared_buffers: " + buffers)
              .replace(
                  "hba: [",
                  "hba: [\"host replication %s samenet scram-sha-256\", "
                      .formatted(ADMINISTRATOR)));
    }
    cluster.start(timeouts.buildSettings(), () -> cluster.awaitSteady(limit, _ -> {}), _ -> {});
    cluster
        .server(cluster.findPrimary())
        .executeSql(
            "create user %s superuser password '%s'"
                .formatted(ADMINISTRATOR, cluster.connectionString().password()));
    pooler.start(cluster);
  }

  @Override
  public FailoverCluster failoverCluster() {
    return testbed;
  }

  @Override
  public LoopDisks disks() {
    return testbed.disks().orElseThrow();
  }

  @Override
  public HostNetworkNamespaces networks() {
    return testbed.networks().orElseThrow();
  }

  @Override
  public Repair switchOver() {
    ClusterStatus status =
        cluster
            .await("a status", LoadTrials.LIMIT, all -> all.getClustersCount() > 0)
            .getClusters(0);
    try (var managers =
        new ManagerClient(
            cluster.plan().managerAddresses(),
            Duration.ofSeconds(30),
            cluster.plan().openOperatorCertificate())) {
      var answer =
          new SwitchoverRequests(managers, status.getName(), status.getPrimary(), "")
              .prewarmAndSend(Duration.ofMinutes(2), Duration.ofMinutes(1), _ -> {});
      if (answer.getOperation() == 0) {
        throw new CommandFailure(Exit.FAILED, "no switchover: " + answer.getFindingsList());
      }
    }
    return () -> {};
  }

  @Override
  public Repair cutPower(int host) {
    return testbed.cutPower(cluster.plan().nodes().get(host).id());
  }

  @Override
  public void prepareTrial(Duration limit) {
    testbed.moveLeaderAwayFromPrimary();
    testbed.awaitSteady(limit);
    var _ =
        cluster.await(
            "PgBouncer's adapter",
            limit,
            status ->
                status.getClustersList().stream().anyMatch(each -> each.getPoolersCount() > 0));
    var _ = cluster.resumeFailovers();
  }

  @Override
  public List<Diagnostic> listDiagnostics() {
    return cluster.fetchStatus().stream()
        .flatMap(status -> listAll(status).stream())
        .filter(each -> each.getSeverity() != Severity.SEVERITY_OK)
        .toList();
  }

  @Override
  public void close() {
    pooler.close();
    testbed.close();
  }

  private static List<Diagnostic> listAll(StatusResponse status) {
    return Stream.concat(
            status.getDiagnosticsList().stream(),
            status.getClustersList().stream().flatMap(each -> each.getDiagnosticsList().stream()))
        .toList();
  }
}
