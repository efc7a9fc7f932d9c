/** Finds what is wrong with a server that its own agent cannot see, by comparing the nodes. */
@NullMarked
package dev.primacy.manager.diagnostics.findings;

import org.jspecify.annotations.NullMarked;
