/** Chooses the faults of a simulated run, begins them and ends them. */
@NullMarked
package dev.primacy.simulation.fault;

import org.jspecify.annotations.NullMarked;
