/** The data directory: where it is, and what its files say without a running server. */
@NullMarked
package dev.primacy.postgres.datadir;

import org.jspecify.annotations.NullMarked;
