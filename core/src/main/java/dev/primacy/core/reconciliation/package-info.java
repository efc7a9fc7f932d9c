/**
 * The agent's reconciliation: what it repairs and checks without an order. Start with {@link
 * dev.primacy.core.reconciliation.ReconciliationRunner}.
 */
@NullMarked
package dev.primacy.core.reconciliation;

import org.jspecify.annotations.NullMarked;
