/** The systemd units that ran a server before its adoption, and run it again after a release. */
@NullMarked
package dev.primacy.agent.server.systemd;

import org.jspecify.annotations.NullMarked;
