/** All access to {@code /proc}, {@code /sys} and the C library. */
@NullMarked
package dev.primacy.os.linux;

import org.jspecify.annotations.NullMarked;
