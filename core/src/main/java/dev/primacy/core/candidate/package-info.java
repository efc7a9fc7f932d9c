/** Chooses the next primary, and finds the evidence that its promotion is safe. */
@NullMarked
package dev.primacy.core.candidate;

import org.jspecify.annotations.NullMarked;
