/** The commands that run a whole cluster on this machine. */
@NullMarked
package dev.primacy.cli.playground;

import org.jspecify.annotations.NullMarked;
