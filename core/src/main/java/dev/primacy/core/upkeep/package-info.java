/**
 * The agent's upkeep: what it repairs and checks without an order. Start with {@link
 * dev.primacy.core.upkeep.UpkeepRunner}.
 */
@NullMarked
package dev.primacy.core.upkeep;

import org.jspecify.annotations.NullMarked;
