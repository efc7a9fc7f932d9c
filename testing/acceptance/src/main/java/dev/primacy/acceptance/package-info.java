/** Tests of the installed package on three hosts with systemd. */
@NullMarked
package dev.primacy.acceptance;

import org.jspecify.annotations.NullMarked;
