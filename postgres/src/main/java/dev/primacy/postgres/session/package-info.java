/** SQL sessions on the local server. */
@NullMarked
package dev.primacy.postgres.session;

import org.jspecify.annotations.NullMarked;
