/** The agent's control loop, and the steps by which a node reaches its goal. */
@NullMarked
package dev.primacy.core.node;

import org.jspecify.annotations.NullMarked;
