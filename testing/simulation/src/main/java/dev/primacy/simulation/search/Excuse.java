package dev.primacy.simulation.search;

/** A reason for which a simulated cluster is right to take no writes until an operator acts. */
public enum Excuse {
  /** Under no primary would enough standbys be left, and the policy has no fallback. */
  TOO_FEW_STANDBYS,
  /**
   * Tags or zones leave the running primary too few standbys. Another node would have enough, but
   * it cannot take over at once, or this primary is confirmed or requested.
   */
  STANDBYS_EXCLUDED,
  /** Every node with data has {@code promotion: must_not}. */
  NONE_MAY_BE_PROMOTED,
  /** Only such a node has the newest WAL, and no other node can stream it. */
  NEWEST_WAL_EXCLUDED,
  /** The primary is lost with so many standbys that they alone may have acknowledged a commit. */
  TOO_FEW_WITNESSES,
  /** A lost primary may have committed alone, and neither a lease nor a command fences it. */
  NO_FENCE,
  /** A lost primary has committed alone, and the loss may exceed the limit of the policy. */
  LOSS_ABOVE_LIMIT,
  /** The policy limits that loss in bytes, and the leader has not seen how far the primary came. */
  LOSS_UNKNOWN,
  /** The primary was lost before it had proven its rule again after a pause. */
  LOST_AFTER_PAUSE,
  /** No node holds the WAL with which a site was promoted. */
  SITE_WAL_LOST,
  /** No node has data that count. */
  ALL_DATA_LOST,
  /** The Raft log is lost, and so is every copy of its newest record. */
  NEWEST_RECORD_LOST
}
