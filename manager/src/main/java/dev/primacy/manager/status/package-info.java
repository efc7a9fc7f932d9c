/** Builds the status of a cluster and its nodes from what a manager knows. */
@NullMarked
package dev.primacy.manager.status;

import org.jspecify.annotations.NullMarked;
