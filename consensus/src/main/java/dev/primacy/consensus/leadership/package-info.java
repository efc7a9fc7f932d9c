/** Starts an election at once when the Raft leader has crashed. */
@NullMarked
package dev.primacy.consensus.leadership;

import org.jspecify.annotations.NullMarked;
