/**
 * Breaks real processes on purpose, checks every acknowledged write, and measures how long writes
 * stop.
 */
@NullMarked
package dev.primacy.chaos;

import org.jspecify.annotations.NullMarked;
