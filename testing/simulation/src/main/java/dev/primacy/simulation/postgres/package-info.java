/**
 * A model of PostgreSQL, as far as the protocol depends on it: WAL, timelines, streaming,
 * synchronous commits and files. It imitates the behaviour that was measured on the real server.
 */
@NullMarked
package dev.primacy.simulation.postgres;

import org.jspecify.annotations.NullMarked;
