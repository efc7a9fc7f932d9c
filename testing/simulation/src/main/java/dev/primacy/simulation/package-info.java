/** Runs the production core in a simulated environment, where every part can fail. */
@NullMarked
package dev.primacy.simulation;

import org.jspecify.annotations.NullMarked;
