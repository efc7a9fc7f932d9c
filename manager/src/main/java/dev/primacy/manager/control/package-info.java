/** Runs the controller of each cluster, and submits changes to the Raft log. */
@NullMarked
package dev.primacy.manager.control;

import org.jspecify.annotations.NullMarked;
