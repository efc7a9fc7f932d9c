/** A change of primary: the request for it, its phases, and its record. */
@NullMarked
package dev.primacy.core.operation;

import org.jspecify.annotations.NullMarked;
