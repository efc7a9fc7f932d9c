/** What all commands share: their context, options and questions. */
@NullMarked
package dev.primacy.cli.command;

import org.jspecify.annotations.NullMarked;
