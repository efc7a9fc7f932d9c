/** Implements the Raft log with Apache Ratis. */
@NullMarked
package dev.primacy.consensus.ratis;

import org.jspecify.annotations.NullMarked;
