package dev.primacy.core.candidate;

import dev.primacy.core.evidence.FencingEvidence;

/**
 * The answer to the question whether an earlier primary can still acknowledge a commit. Like the
 * result of a vote in Raft, it is proven, pending or impossible. Only a proven fence allows a
 * promotion. The other answers serve forecasts and explanations.
 */
sealed interface Fence {

  /** The primary can acknowledge no further commit. */
  record Proven(FencingEvidence evidence) implements Fence {}

  /** The evidence is missing now, and is expected from this event. */
  enum Pending implements Fence {
    /** The primary's agent reports a stopped server, and must still promise the next epoch. */
    PROMISE,
    /** The primary's lease must still expire. */
    LEASE_EXPIRY,
    /** The primary's fence command must still confirm that its host is off. */
    FENCE_COMMAND
  }

  /** No evidence is in sight, unless more standbys detach, an agent reports or an operator acts. */
  record Impossible() implements Fence {}
}
