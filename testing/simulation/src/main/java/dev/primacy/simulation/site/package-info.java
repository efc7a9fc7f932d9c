/** Simulates two sites, and the moves of the primary between them. */
@NullMarked
package dev.primacy.simulation.site;

import org.jspecify.annotations.NullMarked;
