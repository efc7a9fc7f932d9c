/**
 * The options and the output of {@code primacy playground}. The module {@code playground} runs the
 * cluster.
 */
@NullMarked
package dev.primacy.cli.playground;

import org.jspecify.annotations.NullMarked;
