/** Describes a simulated run: its cluster and its faults. */
@NullMarked
package dev.primacy.simulation.scenario;

import org.jspecify.annotations.NullMarked;
