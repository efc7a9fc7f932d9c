/** Handles the requests of operators. */
@NullMarked
package dev.primacy.manager.operator;

import org.jspecify.annotations.NullMarked;
