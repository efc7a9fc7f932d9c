/** Leaves a plain PostgreSQL server that needs nothing of Primacy's. */
@NullMarked
package dev.primacy.agent.adoption.release;

import org.jspecify.annotations.NullMarked;
