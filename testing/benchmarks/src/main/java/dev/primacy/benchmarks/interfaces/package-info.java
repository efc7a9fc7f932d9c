/** Times what operators and applications call: commands, HTTP pages and topology streams. */
@NullMarked
package dev.primacy.benchmarks.interfaces;

import org.jspecify.annotations.NullMarked;
