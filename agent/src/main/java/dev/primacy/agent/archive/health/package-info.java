/** Tells operators whether WAL reaches the archive, and backups are taken. It changes nothing. */
@NullMarked
package dev.primacy.agent.archive.health;

import org.jspecify.annotations.NullMarked;
