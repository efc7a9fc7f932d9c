/** What a manager knows about a cluster at one moment: the input of every decision. */
@NullMarked
package dev.primacy.core.view;

import org.jspecify.annotations.NullMarked;
