/**
 * Joins the other subjects into the local server of the agent's loop: facts, reconciliation,
 * effects.
 */
@NullMarked
package dev.primacy.agent.local;

import org.jspecify.annotations.NullMarked;
