/** The catalogue of all metrics, and their export to Prometheus. */
@NullMarked
package dev.primacy.metrics;

import org.jspecify.annotations.NullMarked;
