/**
 * Observes PostgreSQL servers: the agent's observations of its own server, probes of other servers
 * over new connections, and the activity that a switchover would disturb.
 */
@NullMarked
package dev.primacy.monitor;

import org.jspecify.annotations.NullMarked;
