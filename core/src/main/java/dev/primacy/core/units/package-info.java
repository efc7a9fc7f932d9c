/** Times and sizes as operators write them. */
@NullMarked
package dev.primacy.core.units;

import org.jspecify.annotations.NullMarked;
