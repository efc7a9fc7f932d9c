/** Clusters of simulated servers that run in real time, with agents that call real managers. */
@NullMarked
package dev.primacy.benchmarks.fleet;

import org.jspecify.annotations.NullMarked;
