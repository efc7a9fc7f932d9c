/** The benchmarks behind {@code primacy-bench}. */
@NullMarked
package dev.primacy.benchmarks;

import org.jspecify.annotations.NullMarked;
