/** The processes of a PostgreSQL server, and work that runs beside them. */
@NullMarked
package dev.primacy.postgres.process;

import org.jspecify.annotations.NullMarked;
