/** Files, child processes and clocks, for all modules. Applications should not use this package. */
@NullMarked
package dev.primacy.os;

import org.jspecify.annotations.NullMarked;
