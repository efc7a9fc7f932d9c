/** The commands that run a manager, an agent or an adapter, or work on its host. */
@NullMarked
package dev.primacy.cli.daemon;

import org.jspecify.annotations.NullMarked;
