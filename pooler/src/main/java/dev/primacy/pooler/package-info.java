/** The adapters that make PgBouncer and HAProxy follow the primary. */
@NullMarked
package dev.primacy.pooler;

import org.jspecify.annotations.NullMarked;
