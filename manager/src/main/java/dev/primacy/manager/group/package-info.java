/** Founds, joins, changes and leaves the Raft group of managers. */
@NullMarked
package dev.primacy.manager.group;

import org.jspecify.annotations.NullMarked;
