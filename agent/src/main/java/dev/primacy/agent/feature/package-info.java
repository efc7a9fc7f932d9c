/** The interface of the agent's optional parts, which a failover does not need. */
@NullMarked
package dev.primacy.agent.feature;

import org.jspecify.annotations.NullMarked;
