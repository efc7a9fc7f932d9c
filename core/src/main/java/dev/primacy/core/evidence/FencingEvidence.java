package dev.primacy.core.evidence;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import java.util.List;

/**
 * Recorded evidence that an old primary can no longer acknowledge a commit that the new primary
 * lacks. The protocol defines these kinds and no others (protocol: What a promotion needs, fence).
 */
public sealed interface FencingEvidence {

  Epoch epoch();

  NodeId primary();

  /**
   * So many synchronous standbys of every rule that may be in effect are detached that fewer than W
   * are left to the old primary.
   */
  record QuorumDetached(Epoch epoch, NodeId primary, List<Count> counts)
      implements FencingEvidence {
    public QuorumDetached {
      counts = List.copyOf(counts);
    }
  }

  /**
   * The old primary's agent has stored the new epoch durably, and has seen that no process of the
   * server is left, or has started it again as a standby.
   */
  record AgentConfirmed(Epoch epoch, NodeId primary) implements FencingEvidence {}

  /**
   * The lease of a primary with W = 0 has expired by the manager's clock, so its agent must have
   * stopped the server.
   *
   * <p>Without a watchdog, this is weaker than the other kinds, because a dead agent cannot stop
   * the server. It counts only if the primary is known to have needed a lease.
   *
   * @param counts for those rules that may be in effect and have W of at least 1
   * @param watchdog whether a watchdog has reset the host if the agent did not stop the server
   */
  record LeaseExpired(Epoch epoch, NodeId primary, List<Count> counts, boolean watchdog)
      implements FencingEvidence {
    public LeaseExpired {
      counts = List.copyOf(counts);
    }
  }

  /**
   * A fence command has confirmed, in this operation, that the old primary's host is off. That
   * stays valid when the host is switched on again, because its server then starts as a standby.
   */
  record HostOff(Epoch epoch, NodeId primary) implements FencingEvidence {}

  /** The old primary itself is being reinstated. */
  record SelfChosen(Epoch epoch, NodeId primary) implements FencingEvidence {}

  /** An operator stated that the old primary is down. */
  record OperatorOverride(Epoch epoch, NodeId primary, String requestedBy)
      implements FencingEvidence {}

  /**
   * The old primary was already fenced for an earlier choice. That stays valid, because agents
   * never take a promise back.
   */
  record Earlier(Epoch epoch, NodeId primary) implements FencingEvidence {}

  /**
   * For one durability rule: the nodes that count as evidence, and how many are needed.
   *
   * @param rule the rule's number
   */
  record Count(long rule, List<NodeId> counted, int needed) {
    public Count {
      counted = List.copyOf(counted);
    }

    public boolean isSufficient() {
      return counted.size() >= needed;
    }
  }
}
