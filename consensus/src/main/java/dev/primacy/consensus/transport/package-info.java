/** Protects the Raft port, and answers other members' questions about the leader and the state. */
@NullMarked
package dev.primacy.consensus.transport;

import org.jspecify.annotations.NullMarked;
