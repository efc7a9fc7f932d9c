package dev.primacy.chaos;

import dev.primacy.chaos.ClusterUnderTest.Cure;
import dev.primacy.chaos.HostNetworkNamespaces.Direction;
import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Locale;

/** A fault that the benchmark causes, and the figure that it measures then. */
public enum FaultScenario {
  /** The primary's postmaster is killed. */
  CRASH {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.crash(ground.cluster().primary());
    }
  },

  /**
   * All processes of the primary's host are killed: its server, its agent, and a manager that is
   * not the leader.
   */
  PROCESSES_KILLED {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.killHost(ground.cluster().primary());
    }
  },

  /** All processes of the primary's host are killed, including the leader of the managers. */
  PROCESSES_KILLED_WITH_LEADER(Stage.LEADER_BESIDE_PRIMARY) {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.killHost(ground.cluster().primary());
    }
  },

  /** The primary's postmaster is killed, and the leader of the managers on another host. */
  PRIMARY_AND_LEADER {
    @Override
    Cure strike(ClusterUnderTest ground) {
      // Read this first: after the leader's end, another manager may report an older state.
      NodeId primary = ground.cluster().primary();
      Cure manager = ground.killManagers(List.of(ground.leader()));
      Cure _ = ground.crash(primary);
      return manager;
    }
  },

  /** The primary's host loses power: it sends nothing more and answers nothing. */
  POWER_LOST(Stage.NETWORKS) {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.cutPower(ground.cluster().primary());
    }
  },

  /** The primary's host loses power, and the leader of the managers runs on it. */
  POWER_LOST_WITH_LEADER(Stage.NETWORKS_AND_LEADER) {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.cutPower(ground.cluster().primary());
    }
  },

  /** The primary's host is cut off from the network, but everything on it keeps running. */
  PARTITION(Stage.NETWORKS) {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.partition(ground.cluster().primary(), Direction.BOTH);
    }
  },

  /** The primary's host receives nothing more, but can still send. */
  PARTITION_INBOUND(Stage.NETWORKS) {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.partition(ground.cluster().primary(), Direction.IN);
    }
  },

  /** The primary's host can send nothing more, but still receives. */
  PARTITION_OUTBOUND(Stage.NETWORKS) {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.partition(ground.cluster().primary(), Direction.OUT);
    }
  },

  /** The primary's server and its agent are frozen, and continue later. */
  FREEZE {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.freeze(ground.cluster().primary());
    }
  },

  /** An operator orders a switchover. */
  SWITCHOVER {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.moveTo(ground.standby(_ -> true));
    }
  },

  /** The leader of the managers is killed. The figure is the time until another one leads. */
  LEADER_LOST {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.killManagers(List.of(ground.leader()));
    }

    @Override
    public Measured measured() {
      return Measured.NEW_LEADER;
    }
  },

  /** All managers are killed. Clients must not notice it. */
  ALL_MANAGERS {
    @Override
    Cure strike(ClusterUnderTest ground) {
      return ground.killManagers(
          ground.cluster().plan().managers().stream().map(m -> m.id()).toList());
    }

    @Override
    public Measured measured() {
      return Measured.NO_GAP;
    }
  };

  /** The conditions that a scenario needs before its fault. */
  private enum Stage {
    ANY,
    NETWORKS,
    LEADER_BESIDE_PRIMARY,
    NETWORKS_AND_LEADER
  }

  /** The meaning of a trial's figure. */
  enum Measured {
    /** Time from the last acknowledged write on the old primary to the first on the new one. */
    WRITE_GAP,
    /** Time from the end of the leader until another manager has proven that it leads. */
    NEW_LEADER,
    /** The write gap of a fault that must not interrupt writes: 0, unless a write failed. */
    NO_GAP;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  private final Stage stage;

  FaultScenario() {
    this(Stage.ANY);
  }

  FaultScenario(Stage stage) {
    this.stage = stage;
  }

  public boolean needsNetworks() {
    return stage == Stage.NETWORKS || stage == Stage.NETWORKS_AND_LEADER;
  }

  /**
   * Moves the primary to the host of the managers' leader, or away from it. A failover takes much
   * longer if the leader is lost with the primary.
   */
  void arrange(ClusterUnderTest ground) {
    boolean together = stage == Stage.LEADER_BESIDE_PRIMARY || stage == Stage.NETWORKS_AND_LEADER;
    if (ground.isLeaderBesidePrimary() != together) {
      var leader = ground.leader();
      Cure _ =
          ground.moveTo(
              ground.standby(node ->
                  !together
                      || ground.cluster().managerBeside(node).filter(leader::equals).isPresent()));
    }
  }

  abstract Cure strike(ClusterUnderTest ground);

  public Measured measured() {
    return Measured.WRITE_GAP;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
