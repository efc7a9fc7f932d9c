/** The commands that show and change a cluster's configuration, and its YAML document. */
@NullMarked
package dev.primacy.cli.document;

import org.jspecify.annotations.NullMarked;
