/** The streams from agents and pooler adapters. */
@NullMarked
package dev.primacy.manager.agents;

import org.jspecify.annotations.NullMarked;
