/** The basis of each simulated run: its clock, its random values and its trace. */
@NullMarked
package dev.primacy.simulation.engine;

import org.jspecify.annotations.NullMarked;
