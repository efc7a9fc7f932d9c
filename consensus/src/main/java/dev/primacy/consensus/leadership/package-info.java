/**
 * Starts an election at once when the Raft leader has crashed, and keeps a diverged member from
 * leading.
 */
@NullMarked
package dev.primacy.consensus.leadership;

import org.jspecify.annotations.NullMarked;
