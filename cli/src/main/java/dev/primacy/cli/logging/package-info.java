/**
 * Sets up the log of managers, agents and adapters: its level, its format, and what libraries may
 * say.
 */
@NullMarked
package dev.primacy.cli.logging;

import org.jspecify.annotations.NullMarked;
