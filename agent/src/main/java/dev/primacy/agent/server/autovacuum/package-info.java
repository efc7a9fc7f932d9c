/** Restores the counters that autovacuum needs on a new primary. */
@NullMarked
package dev.primacy.agent.server.autovacuum;

import org.jspecify.annotations.NullMarked;
