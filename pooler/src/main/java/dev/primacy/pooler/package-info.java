/** The process beside a pooler, and what its adapters for PgBouncer and HAProxy share. */
@NullMarked
package dev.primacy.pooler;

import org.jspecify.annotations.NullMarked;
