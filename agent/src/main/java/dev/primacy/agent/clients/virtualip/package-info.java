/** Keeps a virtual IP address on the host of the primary. */
@NullMarked
package dev.primacy.agent.clients.virtualip;

import org.jspecify.annotations.NullMarked;
