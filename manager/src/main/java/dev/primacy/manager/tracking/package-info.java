/** Remembers poolers and lost logical slots, whose problems last until an operator ends them. */
@NullMarked
package dev.primacy.manager.tracking;

import org.jspecify.annotations.NullMarked;
