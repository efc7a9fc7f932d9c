/** The agent's connections to the managers, and its answers to their requests. */
@NullMarked
package dev.primacy.agent.managers;

import org.jspecify.annotations.NullMarked;
