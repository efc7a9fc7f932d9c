/** The simulated agents: their processes, clocks and connections, around the real decisions. */
@NullMarked
package dev.primacy.simulation.agent;

import org.jspecify.annotations.NullMarked;
