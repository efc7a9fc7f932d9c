/** Restores backups into a scratch directory, for the {@code primacy backup} commands. */
@NullMarked
package dev.primacy.agent.archive.verify;

import org.jspecify.annotations.NullMarked;
