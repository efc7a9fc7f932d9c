/** The soak test: chores with faults in the middle of them, and the checks after each. */
@NullMarked
package dev.primacy.benchmarks.soak;

import org.jspecify.annotations.NullMarked;
