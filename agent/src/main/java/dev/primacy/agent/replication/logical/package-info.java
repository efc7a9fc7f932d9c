/** Lets logical replication slots survive a change of primary, and reports those that cannot. */
@NullMarked
package dev.primacy.agent.replication.logical;

import org.jspecify.annotations.NullMarked;
