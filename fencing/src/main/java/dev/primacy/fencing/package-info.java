/**
 * Ensures that an old primary can acknowledge no more commits. The means are the agent's durable
 * promise, the lease of a primary without synchronous standbys and its watchdog, detached standbys,
 * a reliable stop of the server, and a command that switches its host off.
 */
@NullMarked
package dev.primacy.fencing;

import org.jspecify.annotations.NullMarked;
