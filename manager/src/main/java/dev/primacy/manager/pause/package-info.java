/** Begins and ends pauses of clusters and of nodes. */
@NullMarked
package dev.primacy.manager.pause;

import org.jspecify.annotations.NullMarked;
