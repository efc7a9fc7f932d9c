package dev.primacy.chaos.soak;

import dev.primacy.chaos.ClusterUnderTest;
import dev.primacy.chaos.ClusterUnderTest.Repair;
import dev.primacy.chaos.HostNetworkNamespaces.Direction;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.FrozenProcesses;

/**
 * A fault of the soak. It can hit a host in any state, also while its server is stopped or cloned.
 */
enum Fault {
  CRASH,
  POWER_LOSS,
  /**
   * All processes of the host stand still, and its network is silent, as in a stalled virtual
   * machine.
   */
  STALL,
  /** The other hosts cannot reach the host, but clients can. */
  PARTITION,
  FULL_DISK,
  ARCHIVE_DOWN;

  Repair inject(SoakCluster site, NodeId node) {
    return switch (this) {
      case CRASH -> {
        site.cluster.server(node).findPostmaster().ifPresent(ProcessHandle::destroyForcibly);
        yield ClusterUnderTest.HEALS_BY_ITSELF;
      }
      case POWER_LOSS -> {
        Repair power = site.testbed.cutPower(node);
        site.killAllProcesses(node);
        yield power;
      }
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
      case ARCHIVE_DOWN -> {
        site.archive.set(UnreliableArchive.Condition.DOWN);
        yield () -> site.archive.set(UnreliableArchive.Condition.WORKING);
      }
    };
  }
}
