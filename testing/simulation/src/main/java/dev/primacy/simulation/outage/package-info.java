/** Judges the outages that outlast all faults, and ends them as an operator would. */
@NullMarked
package dev.primacy.simulation.outage;

import org.jspecify.annotations.NullMarked;
