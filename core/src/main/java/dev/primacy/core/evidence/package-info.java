/** What the Raft log records to justify a change of primary. */
@NullMarked
package dev.primacy.core.evidence;

import org.jspecify.annotations.NullMarked;
