/**
 * Runs the agent's control loop in its thread, and handles a hung volume and the shutdown of the
 * host beside it.
 */
@NullMarked
package dev.primacy.agent.loop;

import org.jspecify.annotations.NullMarked;
