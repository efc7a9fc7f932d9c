/** Runs real clusters, and injects faults into their processes and networks. */
@NullMarked
package dev.primacy.harness;

import org.jspecify.annotations.NullMarked;
