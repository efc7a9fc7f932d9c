/** What must hold in every simulated run, and the history by which it is judged. */
@NullMarked
package dev.primacy.simulation.invariant;

import org.jspecify.annotations.NullMarked;
