package dev.primacy.core.node;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Absent;
import dev.primacy.core.report.ObservedServer.Down;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.ObservedServer.Unusable;
import dev.primacy.core.safeguard.Safeguards;

/**
 * Everything, besides its goal, on which the next step of a node depends.
 *
 * @param proven whether the leader has confirmed its leadership during this incarnation
 * @param leased whether enough of a lease is left to begin to acknowledge commits alone
 * @param attachedIncarnation the start of the server in which this agent attached the standby
 *     itself, or found it attached when the agent began
 * @param aboutToPromote the epoch whose promotion this process has saved but not yet begun; a new
 *     process does not know it
 * @param markerBegun whether the commit of the epoch marker was begun and not yet reported
 * @param rewound the rebuild order under which this process has tried a rewind, successful or not
 */
record StepContext(
    NodeId node,
    AgentMemory memory,
    LocalFacts facts,
    boolean proven,
    boolean leased,
    long attachedIncarnation,
    Epoch aboutToPromote,
    boolean markerBegun,
    long rewound,
    Safeguards safeguards) {

  ObservedServer server() {
    return facts.server();
  }

  boolean hasData() {
    return hasData(facts);
  }

  static boolean hasData(LocalFacts facts) {
    return switch (facts.server()) {
      case Absent _, Unusable _ -> false;
      case Down _, Unresponsive _, Standby _, Primary _ -> true;
    };
  }

  boolean isDown() {
    return server() instanceof Down(boolean attached, _) && !attached;
  }
}
