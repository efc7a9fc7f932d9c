/** The way of every call: the port, authorization, audit, and forwarding to the leader. */
@NullMarked
package dev.primacy.manager.rpc;

import org.jspecify.annotations.NullMarked;
