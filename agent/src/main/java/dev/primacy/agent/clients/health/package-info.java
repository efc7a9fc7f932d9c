/** The agent's HTTP ports, and its answers to the health checks of load balancers. */
@NullMarked
package dev.primacy.agent.clients.health;

import org.jspecify.annotations.NullMarked;
