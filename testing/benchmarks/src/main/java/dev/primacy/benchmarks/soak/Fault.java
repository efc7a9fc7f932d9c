package dev.primacy.benchmarks.soak;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import dev.primacy.harness.NetworkFault;
import dev.primacy.localcluster.FrozenProcesses;

/**
 * A fault of the soak. It can hit a host in any state, also while its server is stopped or cloned.
 */
enum Fault {
  CRASH,
  /** The disks of the server, the agent and the manager drop what was not flushed. */
  POWER_LOSS,
  /**
   * All processes of the host stand still, and its network is silent, as in a stalled virtual
   * machine.
   */
  STALL,
  /** The other hosts cannot reach the host, but clients can. */
  PARTITION,
  FULL_DISK,
  ARCHIVE_DOWN,
  /** Writes to the data volume wait. */
  HUNG_VOLUME,
  /** PostgreSQL's volumes do 5 operations a second. */
  SLOW_DISK,
  /** A fifth of the packets to the host is lost. */
  PACKET_LOSS,
  // NetworkFault describes the next eight.
  FORGOTTEN_CONNECTIONS,
  ALL_CONNECTIONS_FORGOTTEN,
  IDLE_TIMEOUT,
  LOST_LARGE_PACKETS,
  NO_CONNECTIONS_IN,
  NO_CONNECTIONS_OUT,
  PARTIAL_PARTITION,
  ALL_LINKS_DOWN,
  /** No host gets an answer from the name server. */
  DEAD_NAME_SERVER;

  /**
   * A primary that is only slow is replaced late, so such a fault must be able to last longer.
   * Others must be able to outlast the 30 s of {@code failover.isolation_limit}, or of the JVM's
   * cache of names.
   */
  int longestSeconds() {
    return switch (this) {
      case CRASH, POWER_LOSS, STALL, PARTITION, FULL_DISK, ARCHIVE_DOWN, HUNG_VOLUME -> 15;
      case FORGOTTEN_CONNECTIONS, ALL_CONNECTIONS_FORGOTTEN -> 15;
      case SLOW_DISK, PACKET_LOSS, LOST_LARGE_PACKETS, NO_CONNECTIONS_IN, NO_CONNECTIONS_OUT -> 45;
      case IDLE_TIMEOUT, PARTIAL_PARTITION -> 45;
      case ALL_LINKS_DOWN, DEAD_NAME_SERVER -> 60;
    };
  }

  boolean isGrayFailure() {
    return this == SLOW_DISK || this == PACKET_LOSS;
  }

  /** Nobody repairs a forgotten connection, so the cluster must heal while such a fault lasts. */
  boolean forgetsConnections() {
    return this == FORGOTTEN_CONNECTIONS
        || this == ALL_CONNECTIONS_FORGOTTEN
        || this == IDLE_TIMEOUT;
  }

  /**
   * Whether writes may wait for the repair. On a full disk, PostgreSQL may refuse rows without
   * failing.
   */
  boolean mayStopWrites() {
    return this == FULL_DISK || this == ALL_LINKS_DOWN;
  }

  /** Whether the primary still runs, and is replaced only if two other nodes see the fault. */
  boolean needsTwoWitnesses() {
    return this == LOST_LARGE_PACKETS || this == NO_CONNECTIONS_IN;
  }

  /** Says what the fault hits if it is aimed at this node. */
  String describeTarget(NodeId node) {
    return switch (this) {
      case ARCHIVE_DOWN -> "the archive";
      case ALL_CONNECTIONS_FORGOTTEN, ALL_LINKS_DOWN, DEAD_NAME_SERVER -> "all hosts";
      default -> node.name();
    };
  }

  Repair inject(SoakCluster site, NodeId node) {
    return switch (this) {
      case CRASH -> {
        site.cluster.server(node).findPostmaster().ifPresent(ProcessHandle::destroyForcibly);
        yield ClusterUnderTest.HEALS_BY_ITSELF;
      }
      case POWER_LOSS -> site.testbed.cutPower(node);
      case STALL -> {
        Repair network = site.testbed.partition(node, Direction.BOTH);
        FrozenProcesses frozen = FrozenProcesses.of(site.listProcesses(node));
        yield () -> {
          network.apply();
          frozen.close();
        };
      }
      case PARTITION -> site.testbed.partition(node, Direction.OTHER_HOSTS);
      case FULL_DISK -> site.disks.fill(node);
      case HUNG_VOLUME -> site.disks.hang(node)::close;
      case SLOW_DISK -> site.disks.slowTo(node, 5);
      case PACKET_LOSS -> site.testbed.losePackets(node, 20);
      case FORGOTTEN_CONNECTIONS,
          ALL_CONNECTIONS_FORGOTTEN,
          IDLE_TIMEOUT,
          LOST_LARGE_PACKETS,
          NO_CONNECTIONS_IN,
          NO_CONNECTIONS_OUT,
          PARTIAL_PARTITION,
          ALL_LINKS_DOWN ->
          site.testbed.inject(NetworkFault.valueOf(name()), node);
      case DEAD_NAME_SERVER -> site.names.silence()::close;
      case ARCHIVE_DOWN -> {
        site.archive.set(UnreliableArchive.Condition.DOWN);
        yield () -> site.archive.set(UnreliableArchive.Condition.WORKING);
      }
    };
  }
}
