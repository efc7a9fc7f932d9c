/** Files, child processes, background tasks and clocks. */
@NullMarked
package dev.primacy.os;

import org.jspecify.annotations.NullMarked;
