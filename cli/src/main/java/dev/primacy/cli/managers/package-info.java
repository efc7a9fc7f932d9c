/** The commands that show and change the group of managers. */
@NullMarked
package dev.primacy.cli.managers;

import org.jspecify.annotations.NullMarked;
