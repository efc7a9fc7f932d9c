/** Measures what an application with a fixed rate of requests loses in a fault or under load. */
@NullMarked
package dev.primacy.benchmarks.load;

import org.jspecify.annotations.NullMarked;
