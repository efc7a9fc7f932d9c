/** What an operator does in a simulated run, and when a cluster may wait for one. */
@NullMarked
package dev.primacy.simulation.operator;

import org.jspecify.annotations.NullMarked;
