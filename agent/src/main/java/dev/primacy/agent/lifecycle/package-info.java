/** Creates, starts, attaches, promotes and stops the local server. */
@NullMarked
package dev.primacy.agent.lifecycle;

import org.jspecify.annotations.NullMarked;
