/** Follows the role of this node, and runs the operator's command after each change. */
@NullMarked
package dev.primacy.agent.clients.role;

import org.jspecify.annotations.NullMarked;
