/** Decides how a shutdown of PostgreSQL is brought to its end. */
@NullMarked
package dev.primacy.core.reconciliation.shutdown;

import org.jspecify.annotations.NullMarked;
