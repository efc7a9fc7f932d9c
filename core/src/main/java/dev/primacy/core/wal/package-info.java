/** Places in PostgreSQL's WAL, and how timelines descend from each other. */
@NullMarked
package dev.primacy.core.wal;

import org.jspecify.annotations.NullMarked;
