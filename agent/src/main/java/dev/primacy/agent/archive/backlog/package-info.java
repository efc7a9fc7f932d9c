/** Hands the WAL that is not archived yet from one primary to the next. */
@NullMarked
package dev.primacy.agent.archive.backlog;

import org.jspecify.annotations.NullMarked;
