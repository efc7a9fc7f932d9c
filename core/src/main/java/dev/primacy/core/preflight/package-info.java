/** Says beforehand what a failover, a switchover or a rebuild would do. */
@NullMarked
package dev.primacy.core.preflight;

import org.jspecify.annotations.NullMarked;
