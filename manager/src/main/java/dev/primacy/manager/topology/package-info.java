/** Publishes the topology to subscribers. */
@NullMarked
package dev.primacy.manager.topology;

import org.jspecify.annotations.NullMarked;
