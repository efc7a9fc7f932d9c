/** A cluster's configuration as operators read and write it: keys with texts. */
@NullMarked
package dev.primacy.core.document;

import org.jspecify.annotations.NullMarked;
