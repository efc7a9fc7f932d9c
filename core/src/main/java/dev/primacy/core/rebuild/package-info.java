/**
 * The rebuilds that managers have ordered: why a node's data are replaced, and why that is safe.
 */
@NullMarked
package dev.primacy.core.rebuild;

import org.jspecify.annotations.NullMarked;
