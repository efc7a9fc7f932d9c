/** Stories of a whole cluster. Each test plays one and compares the output word for word. */
@NullMarked
package dev.primacy.simulation.transcript;

import org.jspecify.annotations.NullMarked;
