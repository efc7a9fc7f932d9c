/** The Raft log as the manager sees it: its interface, its members and its results. */
@NullMarked
package dev.primacy.consensus;

import org.jspecify.annotations.NullMarked;
