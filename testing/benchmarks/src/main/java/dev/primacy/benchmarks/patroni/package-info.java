/** Runs Patroni and etcd on the simulated hosts, so that a benchmark can compare the two tools. */
@NullMarked
package dev.primacy.benchmarks.patroni;

import org.jspecify.annotations.NullMarked;
