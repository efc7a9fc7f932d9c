/** Serves the read-only status page. */
@NullMarked
package dev.primacy.manager.page;

import org.jspecify.annotations.NullMarked;
