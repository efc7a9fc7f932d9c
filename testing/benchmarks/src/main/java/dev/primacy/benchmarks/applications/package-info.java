/** Counts what faults cost an application with a mostly idle pool, for each way to the primary. */
@NullMarked
package dev.primacy.benchmarks.applications;

import org.jspecify.annotations.NullMarked;
