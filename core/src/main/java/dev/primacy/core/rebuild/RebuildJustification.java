package dev.primacy.core.rebuild;

/**
 * The justification for discarding a node's data: a proof that no acknowledged commit is lost, a
 * limit that an operator has set, or an operator's consent. Every order to rebuild names one
 * (decision 0053).
 */
public enum RebuildJustification {
  /** Proof: the node has no data. */
  NO_DATA,
  /** Proof: all commits in the node's WAL are a part of the primary's history. */
  PRIMARY_HAS_ALL,
  /** Proof: the synchronous standbys had not confirmed the WAL that a failover left behind. */
  NEVER_ACKNOWLEDGED,
  /** Limit: failover.max_data_loss or failover.max_lag_last_seen has allowed the loss. */
  FAILOVER_LIMIT,
  /** Limit: the WAL is within source.max_data_loss. */
  SOURCE_LIMIT,
  /** Consent: an operator has accepted the loss when the primary was replaced. */
  LOSS_ACCEPTED,
  /** Consent: primacy reinit. */
  REINIT,
  /** Consent: primacy resume --discard. */
  RESUME,
  /** Consent: primacy adopt --discard. */
  ADOPT,
  /** Consent: primacy managers recover --gone. */
  RECOVER,
  /** Consent: primacy site follow. */
  SITE_FOLLOW,
  /** Consent: primacy site promote --drill. */
  DRILL,
  /**
   * A recovery or an unfinished rebuild had already discarded the data when the node registered
   * again.
   */
  DISCARDED_BEFORE
}
