/**
 * Leads clients to the right node: health checks, a virtual IP address, and the command for a
 * change of role.
 */
@NullMarked
package dev.primacy.agent.clients;

import org.jspecify.annotations.NullMarked;
