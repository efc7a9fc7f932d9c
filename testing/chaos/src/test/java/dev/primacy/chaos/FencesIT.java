package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.given.StandInWatchdog;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests both fences on real processes. Commits wait for no standby. Node n1 has a stand-in for a
 * watchdog, and the managers can kill the container of n3.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FencesIT {

  private static final NodeId GUARDED = new NodeId("n1");
  private static final NodeId CONTAINED = new NodeId("n3");
  // Also the watchdog's timeout.
  private static final Duration LEASE = LeaseTerms.DEFAULT.length();
  private static final Hardware HARDWARE = new Hardware();

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.leasedOnHosts(3, HARDWARE);

  private static final class Hardware implements RealCluster.StorageSetup {
    private Optional<StandInWatchdog> watchdog = Optional.empty();
    private Optional<ContainerHost> container = Optional.empty();
    private boolean isContainerInUse;

    @Override
    public void build(ChaosCluster cluster) throws IOException {
      LocalClusterLayout plan = cluster.plan();
      watchdog = Optional.of(new StandInWatchdog(plan.directory().resolve("hardware")));
      container = Optional.of(new ContainerHost(plan.directory()));
      append(
          plan.node(GUARDED).configFile(),
          "  watchdog: {device: \"%s\"}".formatted(watchdog.get().device()));
      for (var manager : plan.managers()) {
        append(
            manager.configFile(),
            "  fences: [{cluster: %s, node: %s, %s}]"
                .formatted(plan.cluster(), CONTAINED, container.get().fence()));
      }
    }

    private static void append(Path file, String line) throws IOException {
      Files.writeString(file, line + "\n", StandardOpenOption.APPEND);
    }

    @Override
    public void remove() {
      try (var _ = watchdog.orElse(null);
          var _ = container.orElse(null)) {
        watchdog = Optional.empty();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private final ChaosCluster cluster = CLUSTER.cluster();

  @Test
  void theWatchdogSparesARestartAndAPauseAndFiresBeforeASuccessorIsChosen() {
    StandInWatchdog watchdog = HARDWARE.watchdog.orElseThrow();
    // A lease that outlasts the start of an agent, even on a busy machine.
    succeed("config", "set", name(), "failover.fence=watchdog", "failover.delay=30s", "--yes");
    makePrimary(GUARDED);
    awaitOutput("explain", "of n1 backs its lease");
    assertThat(output("check")).contains("of n1 backs its lease", "n2 has no usable watchdog");
    long epoch = CLUSTER.epoch();

    ProcessHandle agent = cluster.agent(GUARDED).orElseThrow();
    agent.destroy();
    await()
        .atMost(RealCluster.SOON)
        .until(() -> !agent.isAlive() && watchdog.events().getLast().equals("disarmed"));
    assertThat(output("explain")).doesNotContain("backs its lease");
    assertThat(cluster.server(GUARDED).findPostmaster()).isPresent();
    assertThat(CLUSTER.epoch()).isEqualTo(epoch);
    cluster.startAgent(GUARDED);
    awaitOutput("explain", "of n1 backs its lease");

    succeed("pause", name(), "--reason", "a test");
    await().atMost(RealCluster.SOON).until(() -> watchdog.events().getLast().equals("disarmed"));
    succeed("resume", name());
    awaitOutput("explain", "of n1 backs its lease");
    assertThat(CLUSTER.epoch()).isEqualTo(epoch);

    // Restarted managers know the lag, but not how fast the primary wrote.
    succeed("config", "set", name(), "failover.max_lag_last_seen=1GB", "--yes");
    succeed("config", "set", name(), "failover.delay=1200ms", "--yes");
    succeed("config", "unset", name(), "failover.max_data_loss", "--yes");
    awaitOutput("explain", "it counts as fenced within 62 s");
    long frozen;
    Repair managers =
        CLUSTER
            .testbed()
            .killManagers(cluster.plan().managers().stream().map(m -> m.id()).toList());
    try {
      LeaseIT.assertThatItRunsFor(LEASE.plusSeconds(5), cluster.server(GUARDED));
      var _ = cluster.freezeAgent(GUARDED);
      frozen = System.nanoTime();
    } finally {
      managers.apply();
    }

    Repair network = CLUSTER.testbed().partition(GUARDED, Direction.BOTH);
    try {
      await().atMost(RealCluster.SOON).until(() -> watchdog.events().contains("fired"));
      assertThat(Duration.ofNanos(watchdog.lastEventNanos() - frozen))
          .as("it was also fed while the other nodes extended the lease")
          .isGreaterThan(LEASE.minusSeconds(4));
      assertThat(cluster.server(GUARDED).findPostmaster())
          .as("nothing else has stopped it")
          .isPresent();
      cluster.killHost(GUARDED); // the stand-in resets nothing
      await()
          .ignoreException(CommandFailure.class) // restarted managers name no primary until then
          .atMost(RealCluster.RECOVERY_TIMEOUT)
          .until(() -> !cluster.findPrimary().equals(GUARDED));
      assertThat(output("explain")).contains("the watchdog has reset the host");
    } finally {
      cluster.killHost(GUARDED);
      network.apply();
      cluster.startAgent(GUARDED);
    }
  }

  @Test
  void aStandbyIsPromotedOnlyWhenTheFenceCommandHasStoppedTheContainer() throws IOException {
    ContainerHost container = HARDWARE.container.orElseThrow();
    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    var _ = CLUSTER.awaitSteady();
    succeed("config", "set", name(), "failover.fence=command", "--yes");
    awaitOutput("check", "fails its test"); // the container does not exist yet
    // A follower answers check if the leader is slow. Then the check is repeated.
    await("a status without an inspection of its own to show the failure")
        .pollInSameThread()
        .atMost(RealCluster.RECOVERY_TIMEOUT)
        .until(
            () -> {
              var _ = output("check");
              return String.join("\n", Run.of(cluster, "status", "--output", "json").out());
            },
            json -> json.contains("fails its test"));

    makePrimaryIn(container);
    awaitOutput("check", "the fence command of n3 works on m1, m2 and m3");
    Files.createFile(container.broken());

    Repair network = CLUSTER.testbed().partition(CONTAINED, Direction.BOTH);
    try {
      awaitOutput("explain", "fence_container with action=off exited with 1");
      assertThat(cluster.findPrimary()).isEqualTo(CONTAINED);
      assertThat(cluster.server(CONTAINED).findPostmaster()).isPresent();

      Files.delete(container.broken());
      await().atMost(RealCluster.SOON).until(() -> !cluster.findPrimary().equals(CONTAINED));
      assertThat(container.isRunning()).isFalse();
      await()
          .atMost(RealCluster.SOON)
          .until(() -> cluster.server(CONTAINED).findPostmaster().isEmpty());
      assertThat(output("explain")).contains("the fence command confirmed that its host is off");
    } finally {
      network.apply();
    }
    container.switchOn();
    assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(CONTAINED.name());
  }

  @Test
  @Tag("nightly")
  @Order(Integer.MAX_VALUE) // another test begins without the container
  void theFenceCommandStopsAPrimaryThatOutlivesItsLease() throws IOException {
    ContainerHost container = HARDWARE.container.orElseThrow();
    succeed("config", "set", name(), "failover.fence=lease", "--yes");
    makePrimaryIn(container);
    try (PinnedWriters pinned = PinnedWriters.at(cluster.server(CONTAINED))) {
      await().atMost(RealCluster.SOON).until(() -> !pinned.acknowledged().isEmpty());
      container.freezeAgent();
      Repair network = CLUSTER.testbed().partition(CONTAINED, Direction.BOTH);
      try {
        await().atMost(RealCluster.SOON).until(() -> !cluster.findPrimary().equals(CONTAINED));
        long chosen = System.nanoTime();
        await().atMost(RealCluster.SOON).until(() -> pinned.sentAfter(chosen).size() > 4);
        assertThat(pinned.acknowledged()).doesNotContainAnyElementsOf(pinned.sentAfter(chosen));
        assertThat(container.isRunning()).isFalse();
      } finally {
        network.apply();
      }
    }
    container.switchOn();
    assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(CONTAINED.name());
  }

  private void makePrimaryIn(ContainerHost container) throws IOException {
    if (!HARDWARE.isContainerInUse) {
      makePrimary(GUARDED);
      container.take(cluster, CONTAINED);
      HARDWARE.isContainerInUse = true;
      await()
          .atMost(RealCluster.SOON)
          .until(() -> cluster.server(CONTAINED).findPostmaster().isPresent());
    }
    makePrimary(CONTAINED);
  }

  private void makePrimary(NodeId node) {
    if (!CLUSTER.awaitSteady().getPrimary().equals(node.name())) {
      cluster.startSwitchover(node);
      await().atMost(RealCluster.SOON).until(() -> cluster.findPrimary().equals(node));
      var _ = CLUSTER.awaitSteady();
    }
  }

  private String name() {
    return cluster.plan().cluster().name();
  }

  private void succeed(String... arguments) {
    Run run = Run.of(cluster, arguments);
    assertThat(run.exit()).as("%s", run).isZero();
  }

  private String output(String command) {
    return String.join("\n", Run.of(cluster, command, name()).out());
  }

  private void awaitOutput(String command, String words) {
    await()
        .pollInSameThread() // only this thread is in the cluster's network
        .atMost(RealCluster.SOON)
        .untilAsserted(() -> assertThat(output(command)).contains(words));
  }
}
