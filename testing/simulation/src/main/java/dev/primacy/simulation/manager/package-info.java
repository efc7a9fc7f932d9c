/** The simulated managers and their Raft log, around the real decisions. */
@NullMarked
package dev.primacy.simulation.manager;

import org.jspecify.annotations.NullMarked;
