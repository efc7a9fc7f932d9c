/**
 * What both ends of a call share beside its messages: refusals with a reason, mutual TLS, and the
 * time limits of connections.
 */
@NullMarked
package dev.primacy.api;

import org.jspecify.annotations.NullMarked;
