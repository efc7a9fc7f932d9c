/**
 * Decides what is wrong with the managers and their clusters. Everything else only shows that list.
 */
@NullMarked
package dev.primacy.manager.diagnostics;

import org.jspecify.annotations.NullMarked;
