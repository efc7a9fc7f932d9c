/** Keeps standbys and consumers able to follow the primary: slots, rewind and clone. */
@NullMarked
package dev.primacy.agent.replication;

import org.jspecify.annotations.NullMarked;
