/** Finds other failover tools, such as Patroni, that act on the same data directory. */
@NullMarked
package dev.primacy.agent.adoption.othertools;

import org.jspecify.annotations.NullMarked;
