/** The one way to change a PostgreSQL server or its files. */
@NullMarked
package dev.primacy.postgres.gate;

import org.jspecify.annotations.NullMarked;
