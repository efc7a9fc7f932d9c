/** Measures the volumes of this host, and its links to the other nodes. */
@NullMarked
package dev.primacy.monitor.speed;

import org.jspecify.annotations.NullMarked;
