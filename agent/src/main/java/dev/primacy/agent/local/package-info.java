/** Joins the other subjects into the local server of the agent's loop: facts, upkeep, effects. */
@NullMarked
package dev.primacy.agent.local;

import org.jspecify.annotations.NullMarked;
