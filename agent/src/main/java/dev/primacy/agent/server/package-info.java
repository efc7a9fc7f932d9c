/** Starts, attaches, promotes, stops and configures PostgreSQL. */
@NullMarked
package dev.primacy.agent.server;

import org.jspecify.annotations.NullMarked;
