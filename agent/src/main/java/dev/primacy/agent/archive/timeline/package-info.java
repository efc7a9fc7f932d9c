/** Lets a restore find the cluster's timeline in the WAL archive. */
@NullMarked
package dev.primacy.agent.archive.timeline;

import org.jspecify.annotations.NullMarked;
