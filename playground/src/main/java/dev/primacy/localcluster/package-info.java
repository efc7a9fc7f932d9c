/**
 * Runs a complete cluster as processes of one host: starts, observes, breaks and stops it. The
 * playground, the benchmark and the tests with real processes use it.
 */
@NullMarked
package dev.primacy.localcluster;

import org.jspecify.annotations.NullMarked;
