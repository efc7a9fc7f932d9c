/** Keeps the physical replication slots of the primary, and their copies on each standby. */
@NullMarked
package dev.primacy.agent.replication.slots;

import org.jspecify.annotations.NullMarked;
