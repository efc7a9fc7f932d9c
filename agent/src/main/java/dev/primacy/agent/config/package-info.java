/** The agent's section of a host's configuration. */
@NullMarked
package dev.primacy.agent.config;

import org.jspecify.annotations.NullMarked;
