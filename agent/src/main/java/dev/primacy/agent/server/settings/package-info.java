/** Keeps the settings, roles and tables in place that Primacy needs on a server. */
@NullMarked
package dev.primacy.agent.server.settings;

import org.jspecify.annotations.NullMarked;
