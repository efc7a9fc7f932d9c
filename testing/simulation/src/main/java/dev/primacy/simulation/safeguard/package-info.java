/** The checks that only the simulator's model can switch off. */
@NullMarked
package dev.primacy.simulation.safeguard;

import org.jspecify.annotations.NullMarked;
