/** Runs and tests a manager's fence commands, and describes a cluster's fences to operators. */
@NullMarked
package dev.primacy.manager.fences;

import org.jspecify.annotations.NullMarked;
