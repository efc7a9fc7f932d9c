/** Asks the hosts of the other site, and measures how far this node is behind them. */
@NullMarked
package dev.primacy.agent.replication.source;

import org.jspecify.annotations.NullMarked;
