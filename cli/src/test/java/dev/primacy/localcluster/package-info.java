/** Tests of the module {@code playground} that need the launcher and the commands. */
@NullMarked
package dev.primacy.localcluster;

import org.jspecify.annotations.NullMarked;
