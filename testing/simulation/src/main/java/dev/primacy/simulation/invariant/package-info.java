/** What must hold in every simulated run. */
@NullMarked
package dev.primacy.simulation.invariant;

import org.jspecify.annotations.NullMarked;
