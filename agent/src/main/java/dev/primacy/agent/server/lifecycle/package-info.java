/** Creates, starts, attaches, promotes and stops the local server. */
@NullMarked
package dev.primacy.agent.server.lifecycle;

import org.jspecify.annotations.NullMarked;
