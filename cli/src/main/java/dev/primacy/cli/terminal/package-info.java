/** Tables, amounts and colours for a terminal. */
@NullMarked
package dev.primacy.cli.terminal;

import org.jspecify.annotations.NullMarked;
