/** The names and numbers that identify clusters, nodes, managers and epochs. */
@NullMarked
package dev.primacy.core.id;

import org.jspecify.annotations.NullMarked;
