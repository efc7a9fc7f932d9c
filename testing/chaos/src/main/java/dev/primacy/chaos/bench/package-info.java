/** The benchmarks behind {@code primacy-bench}. */
@NullMarked
package dev.primacy.chaos.bench;

import org.jspecify.annotations.NullMarked;
