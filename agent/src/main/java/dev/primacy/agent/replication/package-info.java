/** Keeps standbys and consumers able to follow the primary, and reads from other nodes. */
@NullMarked
package dev.primacy.agent.replication;

import org.jspecify.annotations.NullMarked;
