/** Carries out the agent's effects on the local PostgreSQL server. */
@NullMarked
package dev.primacy.agent.server;

import org.jspecify.annotations.NullMarked;
