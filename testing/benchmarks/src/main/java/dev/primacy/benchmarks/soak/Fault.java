package dev.primacy.benchmarks.soak;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ClusterUnderTest;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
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
  PACKET_LOSS;

  /** A primary that is only slow is replaced late, so such a fault must be able to last longer. */
  int longestSeconds() {
    return isGrayFailure() ? 45 : 15;
  }

  boolean isGrayFailure() {
    return this == SLOW_DISK || this == PACKET_LOSS;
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
      case ARCHIVE_DOWN -> {
        site.archive.set(UnreliableArchive.Condition.DOWN);
        yield () -> site.archive.set(UnreliableArchive.Condition.WORKING);
      }
    };
  }
}
