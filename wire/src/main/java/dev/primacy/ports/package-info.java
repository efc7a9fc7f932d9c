/** The ports on which managers and agents listen: who calls, and how many may connect. */
@NullMarked
package dev.primacy.ports;

import org.jspecify.annotations.NullMarked;
