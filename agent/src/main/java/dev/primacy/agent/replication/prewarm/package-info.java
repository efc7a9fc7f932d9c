/** Reads the pages that the primary has in its buffers into the cache of a standby's host. */
@NullMarked
package dev.primacy.agent.replication.prewarm;

import org.jspecify.annotations.NullMarked;
