/** The replicated state of the clusters, and the commands in the Raft log that change it. */
@NullMarked
package dev.primacy.core.cluster;

import org.jspecify.annotations.NullMarked;
