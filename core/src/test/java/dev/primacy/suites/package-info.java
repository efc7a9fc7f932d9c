/**
 * Lets the suites of integration tests share one machine, and measures what each of them costs. A
 * suite is the {@code *IT} classes of one module.
 */
@NullMarked
package dev.primacy.suites;

import org.jspecify.annotations.NullMarked;
