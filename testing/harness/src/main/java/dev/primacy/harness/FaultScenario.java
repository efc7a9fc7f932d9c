package dev.primacy.harness;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** A fault that the benchmark causes, and the figure that it measures then. */
public enum FaultScenario {
  /** The primary's postmaster is killed. */
  CRASH {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.crash(testbed.cluster().findPrimary());
    }
  },

  /**
   * All processes of the primary's host are killed: its server, its agent, and a manager that is
   * not the leader.
   */
  PROCESSES_KILLED {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.killHost(testbed.cluster().findPrimary());
    }
  },

  /** All processes of the primary's host are killed, including the leader of the managers. */
  PROCESSES_KILLED_WITH_LEADER(Stage.LEADER_BESIDE_PRIMARY) {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.killHost(testbed.cluster().findPrimary());
    }
  },

  /** The primary's postmaster is killed, and the leader of the managers on another host. */
  PRIMARY_AND_LEADER {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      // Read this first: after the leader's end, another manager may report an older state.
      NodeId primary = testbed.cluster().findPrimary();
      Repair manager = testbed.killManagers(List.of(testbed.leader()));
      Repair _ = testbed.crash(primary);
      return manager;
    }
  },

  /** The primary's host loses power: it sends nothing more and answers nothing. */
  POWER_LOST(Stage.NETWORKS) {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.cutPower(testbed.cluster().findPrimary());
    }
  },

  /** The primary's host loses power, and the leader of the managers runs on it. */
  POWER_LOST_WITH_LEADER(Stage.NETWORKS_AND_LEADER) {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.cutPower(testbed.cluster().findPrimary());
    }
  },

  /** The primary's host is cut off from the network, but everything on it keeps running. */
  PARTITION(Stage.NETWORKS) {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.partition(testbed.cluster().findPrimary(), Direction.BOTH);
    }
  },

  /** The primary's host receives nothing more, but can still send. */
  PARTITION_INBOUND(Stage.NETWORKS) {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.partition(testbed.cluster().findPrimary(), Direction.IN);
    }
  },

  /** The primary's host can send nothing more, but still receives. */
  PARTITION_OUTBOUND(Stage.NETWORKS) {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.partition(testbed.cluster().findPrimary(), Direction.OUT);
    }
  },

  /** The primary's server and its agent are frozen, and continue later. */
  FREEZE {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.freeze(testbed.cluster().findPrimary());
    }
  },

  /** An operator orders a switchover. */
  SWITCHOVER {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.moveTo(testbed.standby(_ -> true));
    }
  },

  /** All managers are killed. Clients must not notice it. */
  ALL_MANAGERS {
    @Override
    public Repair inject(ClusterUnderTest testbed) {
      return testbed.killManagers(
          testbed.cluster().plan().managers().stream().map(m -> m.id()).toList());
    }

    @Override
    public Measured measured() {
      return Measured.NO_GAP;
    }
  },

  ALL_CONNECTIONS_FORGOTTEN(NetworkFault.ALL_CONNECTIONS_FORGOTTEN, 120),
  LOST_LARGE_PACKETS(NetworkFault.LOST_LARGE_PACKETS, 75),
  NO_CONNECTIONS_IN(NetworkFault.NO_CONNECTIONS_IN, 75),
  ALL_LINKS_DOWN(NetworkFault.ALL_LINKS_DOWN, 45),
  PARTIAL_PARTITION(NetworkFault.PARTIAL_PARTITION, 75);

  /** A fault of the network at the primary's host, which ends after this time at the latest. */
  public record Outage(NetworkFault fault, Duration length) {}

  /** The conditions that a scenario needs before its fault. */
  private enum Stage {
    ANY,
    NETWORKS,
    LEADER_BESIDE_PRIMARY,
    NETWORKS_AND_LEADER
  }

  /** The meaning of a trial's figure. */
  public enum Measured {
    /** Time from the last acknowledged write on the old primary to the first on the new one. */
    WRITE_GAP,
    /** The write gap of a fault that must not interrupt writes: 0, unless a write failed. */
    NO_GAP,
    /** All write gaps during and after an {@link Outage}, with or without a failover. */
    GAPS_OF_OUTAGE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  private final Stage stage;

  @SuppressWarnings("ImmutableEnumChecker") // the record is immutable
  private final Optional<Outage> outage;

  FaultScenario() {
    this(Stage.ANY);
  }

  FaultScenario(Stage stage) {
    this.stage = stage;
    this.outage = Optional.empty();
  }

  FaultScenario(NetworkFault fault, int seconds) {
    this.stage = Stage.NETWORKS;
    this.outage = Optional.of(new Outage(fault, Duration.ofSeconds(seconds)));
  }

  public Optional<Outage> outage() {
    return outage;
  }

  boolean needsLeaderBesidePrimary() {
    return stage == Stage.LEADER_BESIDE_PRIMARY || stage == Stage.NETWORKS_AND_LEADER;
  }

  public boolean needsNetworks() {
    return stage == Stage.NETWORKS || stage == Stage.NETWORKS_AND_LEADER;
  }

  /**
   * Moves the primary to the host of the managers' leader, or away from it. A failover takes much
   * longer if the leader is lost with the primary.
   */
  void arrange(ClusterUnderTest testbed) {
    boolean together = needsLeaderBesidePrimary();
    if (testbed.isLeaderBesidePrimary() != together) {
      var leader = testbed.leader();
      Repair _ =
          testbed.moveTo(
              testbed.standby(node ->
                  !together
                      || testbed.cluster().managerBeside(node).filter(leader::equals).isPresent()));
    }
  }

  /** Causes the outage. Each other scenario overrides this. */
  public Repair inject(ClusterUnderTest testbed) {
    return testbed.inject(outage.orElseThrow().fault(), testbed.cluster().findPrimary());
  }

  public Measured measured() {
    return outage.isPresent() ? Measured.GAPS_OF_OUTAGE : Measured.WRITE_GAP;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
