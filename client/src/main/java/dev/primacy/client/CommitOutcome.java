package dev.primacy.client;

/** What became of a commit whose answer was lost. */
public enum CommitOutcome {
  /** The transaction is committed, and is as safe as any acknowledged commit. Do not repeat it. */
  COMMITTED,
  /** The transaction is not committed, and never will be. It can be repeated. */
  NOT_COMMITTED,
  /** No primary could tell in time, or the transaction has written no row by which to tell. */
  UNKNOWN
}
