/** The connections to the other managers. */
@NullMarked
package dev.primacy.manager.peers;

import org.jspecify.annotations.NullMarked;
