package dev.primacy.core.order;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;

/**
 * The newest epoch that one agent has promised. A failover counts a node as detached only after its
 * agent has promised a new epoch. So an agent that is still in the primary's epoch can confirm that
 * primary, whatever its own server does.
 */
public record EpochPromise(
    NodeId node, long enrolmentIndex, RecoveryGeneration generation, Epoch epoch) {}
