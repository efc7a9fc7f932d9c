package dev.primacy.consensus.leadership;

import java.util.Collections;
import java.util.List;

/** What the members' hashes of the state at one log index say about this member's state. */
public enum StateVerdict {
  /** A majority has the same state. */
  CONFIRMED,
  /** A majority agrees on another state. */
  DIVERGED,
  /** A member has another state, and no state has a majority. */
  DISPUTED,
  /** Too few members have answered, and none has another state. */
  UNKNOWN;

  static StateVerdict of(long own, List<Long> hashes, int members) {
    for (long hash : hashes) {
      if (Collections.frequency(hashes, hash) > members / 2) {
        return hash == own ? CONFIRMED : DIVERGED;
      }
    }
    return hashes.stream().allMatch(hash -> hash == own) ? UNKNOWN : DISPUTED;
  }
}
