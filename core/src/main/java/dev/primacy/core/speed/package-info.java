/**
 * Tells slow volumes and links from quick ones, and degraded ones from busy ones (decision 0057).
 */
@NullMarked
package dev.primacy.core.speed;

import org.jspecify.annotations.NullMarked;
