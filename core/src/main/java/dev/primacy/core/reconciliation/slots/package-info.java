/** Decides which physical replication slots a node keeps, and through which one it streams. */
@NullMarked
package dev.primacy.core.reconciliation.slots;

import org.jspecify.annotations.NullMarked;
