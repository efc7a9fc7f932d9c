/** What both ends of a call share beside its messages: refusals with a reason, and mutual TLS. */
@NullMarked
package dev.primacy.api;

import org.jspecify.annotations.NullMarked;
