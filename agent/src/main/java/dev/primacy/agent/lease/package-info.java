/**
 * Extends a primary's lease while no manager answers: the primary asks the other nodes whether they
 * still follow it.
 */
@NullMarked
package dev.primacy.agent.lease;

import org.jspecify.annotations.NullMarked;
