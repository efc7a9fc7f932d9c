/** The commands that change a cluster or its nodes. */
@NullMarked
package dev.primacy.cli.cluster;

import org.jspecify.annotations.NullMarked;
