/** Tests of the metrics page, of the documented catalogue, and of the alerts that use it. */
@NullMarked
package dev.primacy.metrics;

import org.jspecify.annotations.NullMarked;
