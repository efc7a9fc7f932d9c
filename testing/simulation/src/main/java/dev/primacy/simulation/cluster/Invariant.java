package dev.primacy.simulation.cluster;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;

/**
 * A condition that must hold after each event of a simulated run. Each method receives one kind of
 * event and checks it.
 */
public interface Invariant {

  default void appended(
      World world, ClusterState before, ReplicatedCommand command, ClusterState after) {}

  /**
   * @param basis revision of the cluster's record that the proposer of this change had seen
   */
  default void changed(long basis, ClusterState before, ClusterState after) {}

  default void ordered(NodeId node, Order order) {}

  default void remembered(NodeId node, AgentMemory before, AgentMemory after) {}

  default void reported(SimulatedAgent agent, AgentReport report) {}

  default void received(World world, SimulatedManager manager, AgentReport report) {}

  /** A moment at which a running manager could be asked for its status. */
  default void ticked(World world, SimulatedManager manager) {}

  default void performs(World world, SimulatedAgent agent, LocalEffect effect, LocalFacts before) {}

  /**
   * @param promised whether the log guarantees that standbys had to confirm the commit
   */
  default void acknowledged(
      World world, SimulatedHost host, SimulatedWalRecord record, long number, boolean promised) {}

  default void claimed(
      SimulatedHost primary,
      SimulatedWalRecord wal,
      SimulatedHost standby,
      SimulatedWalRecord held,
      long claimed) {}

  default void promoted(SimulatedHost host, SimulatedWalRecord first) {}

  /** A server has become primary, by order or by hand. */
  default void opened(SimulatedWalRecord wal) {}

  /** The consumer of a logical slot goes on reading, from a primary with this WAL. */
  default void keptSlot(SimulatedConsumer.Progress consumer, SimulatedWalRecord wal) {}

  /** The primary with this WAL has dropped the consumer's slot. */
  default void droppedSlot(SimulatedConsumer.Progress consumer, SimulatedWalRecord wal) {}

  /** New managers have taken the cluster over. */
  default void recovered(ClusterState state) {}

  /** The run has ended, after all faults had ended. */
  default void ended(World world) {}
}
