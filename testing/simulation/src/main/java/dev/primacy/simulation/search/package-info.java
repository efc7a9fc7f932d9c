/** Runs many seeds, and sums up their results. */
@NullMarked
package dev.primacy.simulation.search;

import org.jspecify.annotations.NullMarked;
