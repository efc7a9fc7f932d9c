/** Measures the agent's work, and exports it as metrics. */
@NullMarked
package dev.primacy.agent.metrics;

import org.jspecify.annotations.NullMarked;
