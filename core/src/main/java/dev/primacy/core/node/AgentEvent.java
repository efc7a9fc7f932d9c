package dev.primacy.core.node;

import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.time.MonoTime;

/** An event that the agent's loop reacts to. */
public sealed interface AgentEvent {

  /** An order from a manager arrived. */
  record OrderReceived(Order order) implements AgentEvent {}

  /** A manager whose Raft group has a leader answered this agent. */
  record ManagerHeard() implements AgentEvent {}

  /** Such a manager says that another node is the confirmed primary of this epoch. */
  record OtherPrimaryConfirmed(Epoch epoch) implements AgentEvent {}

  /** The postmaster ended, or something else changed that makes an observation worthwhile. */
  record ServerChanged() implements AgentEvent {}

  /** The time that {@link AgentAction.WakeAt} named has come. An early event does no harm. */
  record TimePassed() implements AgentEvent {}

  /** Answers {@link AgentAction.Observe}. */
  record ObservationFinished(LocalFacts facts) implements AgentEvent {}

  /** Answers {@link AgentAction.Save}: the memory is on disk and survives a power failure. */
  record MemorySaved() implements AgentEvent {}

  /**
   * Answers {@link AgentAction.Perform}.
   *
   * @param done whether the effect is known to be done, as {@link LocalServer#perform} returns it
   */
  record EffectFinished(boolean done) implements AgentEvent {}

  /** Answers {@link AgentAction.AskNodes}: each node followed this primary after {@code asked}. */
  record AllNodesFollow(MonoTime asked) implements AgentEvent {}

  /**
   * Answers {@link AgentAction.AskNodes}: as many synchronous standbys as a commit needs still
   * follow this primary, so no failover has replaced it.
   */
  record SyncStandbysFollow() implements AgentEvent {}
}
