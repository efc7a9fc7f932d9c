/** Protects the Raft port, and answers other members' questions about a crashed leader. */
@NullMarked
package dev.primacy.consensus.transport;

import org.jspecify.annotations.NullMarked;
