/** Makes PgBouncer follow the primary, through its console and one of its files. */
@NullMarked
package dev.primacy.pooler.pgbouncer;

import org.jspecify.annotations.NullMarked;
