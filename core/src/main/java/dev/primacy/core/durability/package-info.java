/** Which standbys must flush a commit before a primary acknowledges it. */
@NullMarked
package dev.primacy.core.durability;

import org.jspecify.annotations.NullMarked;
