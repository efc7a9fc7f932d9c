/** Makes a standby of a node that cannot follow the primary, by rewind or clone. */
@NullMarked
package dev.primacy.agent.rebuild;

import org.jspecify.annotations.NullMarked;
