/** What a manager sends to an agent: a goal, with its stamp and its lease. */
@NullMarked
package dev.primacy.core.order;

import org.jspecify.annotations.NullMarked;
