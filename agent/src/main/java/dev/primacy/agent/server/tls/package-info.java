/** Gives PostgreSQL its certificate, and verifies the certificates of all nodes' servers. */
@NullMarked
package dev.primacy.agent.server.tls;

import org.jspecify.annotations.NullMarked;
