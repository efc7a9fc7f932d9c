/** Counts the time in which applications could commit, and could not. No decision reads it. */
@NullMarked
package dev.primacy.core.availability;

import org.jspecify.annotations.NullMarked;
