package dev.primacy.core.order;

/**
 * One uninterrupted run of an agent and its server. After each start of either, the node attaches,
 * promotes or rebuilds only on an order from a leader that has confirmed its leadership since.
 *
 * @param agent a number that differs with each start of the agent's process
 * @param server a number that differs with each start of PostgreSQL; 0 while it does not run
 */
public record Incarnation(long agent, long server) {}
