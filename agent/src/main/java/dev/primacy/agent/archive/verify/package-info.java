/** Restores the newest backup on trial, for {@code primacy backup verify}. */
@NullMarked
package dev.primacy.agent.archive.verify;

import org.jspecify.annotations.NullMarked;
