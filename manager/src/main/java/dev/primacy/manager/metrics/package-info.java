/** Sets the metrics of a manager. */
@NullMarked
package dev.primacy.manager.metrics;

import org.jspecify.annotations.NullMarked;
