/** Finds out whether a new client can connect and commit. */
@NullMarked
package dev.primacy.monitor.client;

import org.jspecify.annotations.NullMarked;
