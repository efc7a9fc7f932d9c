/** The actions that an agent can take on its PostgreSQL server, such as a promotion or a rewind. */
@NullMarked
package dev.primacy.core.effect;

import org.jspecify.annotations.NullMarked;
