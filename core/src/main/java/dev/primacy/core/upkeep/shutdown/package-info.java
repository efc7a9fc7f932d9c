/** Decides how a shutdown of PostgreSQL is brought to its end. */
@NullMarked
package dev.primacy.core.upkeep.shutdown;

import org.jspecify.annotations.NullMarked;
