/** The agents, managers, network and clients of a simulated cluster, and its true history. */
@NullMarked
package dev.primacy.simulation.cluster;

import org.jspecify.annotations.NullMarked;
