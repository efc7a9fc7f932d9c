/** Reads and repairs WAL segments and timeline history files. */
@NullMarked
package dev.primacy.postgres.wal;

import org.jspecify.annotations.NullMarked;
