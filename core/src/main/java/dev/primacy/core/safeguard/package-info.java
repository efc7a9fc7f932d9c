/** The checks that keep a cluster safe, by name, so that tests can show that each is needed. */
@NullMarked
package dev.primacy.core.safeguard;

import org.jspecify.annotations.NullMarked;
