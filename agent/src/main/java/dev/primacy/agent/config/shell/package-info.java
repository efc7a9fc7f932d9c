/** Runs the commands that an operator has configured. */
@NullMarked
package dev.primacy.agent.config.shell;

import org.jspecify.annotations.NullMarked;
