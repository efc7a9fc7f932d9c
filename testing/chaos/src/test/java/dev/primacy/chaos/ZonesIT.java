package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces;
import dev.primacy.operatorclient.ConnectionString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Loses whole zones. Each of three has a manager and a node, and zone a has a second node. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ZonesIT {
  private static final List<String> ZONES = List.of("a", "b", "c", "a");
  private static final List<NodeId> ZONE_A = List.of(new NodeId("n1"), new NodeId("n4"));
  private static final Duration ROUND_TRIP = Duration.ofMillis(40);
  private static final int SOME_ROWS = 60;

  @RegisterExtension
  static final RealCluster CLUSTER =
      RealCluster.onHosts(
          new RealCluster.StorageSetup() {
            @Override
            public void build(ChaosCluster cluster) throws IOException {
              for (int host = 0; host < ZONES.size(); host++) {
                add(
                    cluster.plan().nodes().get(host).configFile(),
                    "agent",
                    "tags: {zone: %s}",
                    host);
              }
              for (int host = 0; host < cluster.plan().managers().size(); host++) {
                add(cluster.plan().managers().get(host).configFile(), "manager", "zone: %s", host);
              }
            }

            @Override
            public void remove() {}
          },
          ZONES.size());

  private final ChaosCluster cluster = CLUSTER.cluster();

  private static void add(Path file, String section, String line, int host) throws IOException {
    String head = section + ":\n";
    Files.writeString(
        file,
        Files.readString(file).replace(head, head + "  " + line.formatted(ZONES.get(host)) + "\n"));
  }

  @Test
  @Order(1)
  void checkWarnsUntilTheKeyIsSetAndThenThePrimarysZoneMayFail() throws SQLException {
    movePrimaryToZoneA();
    awaitCheck(
        "warning  demo: if zone a is lost, writes stop until an operator forces a failover; acknowledged commits can be lost; 2 of 3 managers are left",
        "primacy config set demo synchronous.other_zone=true");

    promise();

    awaitCheck(
        "ok       demo: if zone a is lost, writes continue after an automatic failover; no acknowledged commit is lost; 2 of 3 managers are left",
        "ok       demo: if zone b is lost, writes continue;");
    assertThat(Run.of(cluster, "status").out())
        .anyMatch(line -> line.contains(" and 1 of (n2 n3) in another zone"));
    ChaosWriter writer = startWriter();
    loseZoneA(writer).apply();
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Order(2)
  @Tag("nightly")
  void alsoWith40MillisecondsBetweenTheZones(@TempDir Path directory) throws Exception {
    promise();
    HostNetworkNamespaces networks = CLUSTER.testbed().networks().orElseThrow();
    try (var _ = networks.spread(ZONES, ROUND_TRIP, directory)) {
      movePrimaryToZoneA();
      // The client is half as far from each zone. The standby beside the primary would be faster.
      assertThat(quickestCommit()).isGreaterThanOrEqualTo(ROUND_TRIP.plus(ROUND_TRIP.dividedBy(2)));
      try (ChaosWriter writer = startWriter()) {
        var _ = loseZoneA(writer); // no test follows, so the zone stays lost
      }
    }
  }

  private void promise() {
    Run set = Run.of(cluster, "config", "set", "synchronous.other_zone=true");
    assertThat(set.exit()).as(set.toString()).isZero();
    var _ = CLUSTER.awaitSteady();
  }

  private void movePrimaryToZoneA() {
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
    if (!ZONE_A.contains(cluster.findPrimary())) {
      cluster.startSwitchover(ZONE_A.getFirst());
      await().atMost(RealCluster.SOON).until(() -> ZONE_A.contains(cluster.findPrimary()));
      var _ = CLUSTER.awaitSteady();
    }
  }

  /** Zone a comes last, because a silent host uses up the driver's time for all further ones. */
  private ChaosWriter startWriter() throws SQLException {
    ConnectionString all = cluster.connectionString();
    List<Address> addresses =
        cluster.plan().nodes().stream()
            .sorted(Comparator.comparing(node -> ZONE_A.contains(node.id())))
            .map(node -> node.postgres())
            .toList();
    ChaosWriter writer =
        ChaosWriter.start(
            new ConnectionString(addresses, all.user(), all.database(), all.password()),
            Duration.ofMillis(2));
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
    return writer;
  }

  private Repair loseZoneA(ChaosWriter writer) throws SQLException {
    assertThat(cluster.findPrimary()).isIn(ZONE_A);
    Repair repair = CLUSTER.testbed().cutPower(ZONE_A);
    var _ =
        cluster.await(
            "a primary in another zone",
            RealCluster.SOON,
            status -> List.of("n2", "n3").contains(status.getClusters(0).getPrimary()));
    assertThat(writer.awaitMore(SOME_ROWS, RealCluster.SOON)).isTrue();
    assertThat(RealCluster.fences(CLUSTER.operation()))
        .contains(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
    assertThat(writer.compare().lost()).isEmpty();
    return repair;
  }

  private Duration quickestCommit() throws SQLException {
    long quickest = Long.MAX_VALUE;
    try (Connection connection =
            DriverManager.getConnection(cluster.connectionString().toJdbcUrl());
        Statement statement = connection.createStatement()) {
      statement.execute("create table timed (i int)");
      for (int i = 0; i < 10; i++) {
        long begun = System.nanoTime();
        statement.execute("insert into timed values (1)");
        quickest = Math.min(quickest, System.nanoTime() - begun);
      }
    }
    System.out.printf("the quickest commit took %d ms%n", Duration.ofNanos(quickest).toMillis());
    return Duration.ofNanos(quickest);
  }

  private void awaitCheck(String... words) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> {
          Run run = Run.of(cluster, "check");
          assertThat(String.join("\n", run.out())).contains(words);
          assertThat(run.exit()).as(run.toString()).isZero();
        });
  }
}
