/** Judges a status for people. The command line and the status page only display the result. */
@NullMarked
package dev.primacy.manager.overview;

import org.jspecify.annotations.NullMarked;
