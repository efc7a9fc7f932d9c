/** What operators configure for a cluster and its nodes, as typed values. */
@NullMarked
package dev.primacy.core.config;

import org.jspecify.annotations.NullMarked;
