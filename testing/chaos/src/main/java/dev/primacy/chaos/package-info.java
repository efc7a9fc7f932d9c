/** Runs real clusters, and injects faults into their processes and networks. */
@NullMarked
package dev.primacy.chaos;

import org.jspecify.annotations.NullMarked;
