/** Keeps the checkpoints that Primacy needs from starving the server's clients. */
@NullMarked
package dev.primacy.agent.server.checkpoint;

import org.jspecify.annotations.NullMarked;
