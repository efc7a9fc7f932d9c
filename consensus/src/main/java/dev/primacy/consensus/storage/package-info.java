/** The Raft directory of a manager, and the checks that it has lost nothing. */
@NullMarked
package dev.primacy.consensus.storage;

import org.jspecify.annotations.NullMarked;
