/** Turns what managers and agents see into the sentences of their logs. No decision reads them. */
@NullMarked
package dev.primacy.core.events;

import org.jspecify.annotations.NullMarked;
