/** What every copy from another node needs: the source, its slots, free space and progress. */
@NullMarked
package dev.primacy.agent.replication.copy;

import org.jspecify.annotations.NullMarked;
