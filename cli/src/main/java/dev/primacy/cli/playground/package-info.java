/** The command that runs a whole cluster on this machine. */
@NullMarked
package dev.primacy.cli.playground;

import org.jspecify.annotations.NullMarked;
