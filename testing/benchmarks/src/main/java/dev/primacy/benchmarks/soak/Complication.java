package dev.primacy.benchmarks.soak;

/** What a bad application or a large database adds to a round. It begins before the chore. */
enum Complication {
  /** Clients wait for a lock, time out and retry, until their old sessions fill every node. */
  RETRIES,
  /** A session fills the primary's lock table. */
  PRIMARY_LOCKS,
  /** A session fills the lock table of each standby. */
  STANDBY_LOCKS,
  /** Sessions write on the primary, and never commit. */
  OPEN_TRANSACTIONS,
  /** Queries block the replay of each standby. */
  LONG_QUERIES,
  SLOW_REPLAY;

  /** The point of a round at which a complication ends. */
  enum End {
    BEFORE_CHORE,
    /** With the fault. Until then Primacy may rightly refuse a command. */
    AT_REPAIR,
    /** The chore must succeed, and all standbys must stream, in spite of the complication. */
    WHEN_REDUNDANT
  }

  End findEnd(Chore chore) {
    return switch (this) {
      case PRIMARY_LOCKS -> End.BEFORE_CHORE; // not even a superuser can log in
      case STANDBY_LOCKS, LONG_QUERIES, SLOW_REPLAY -> End.AT_REPAIR;
      // PostgreSQL gives a rebuilt standby no copy of the consumer's slot meanwhile, and a
      // switchover needs that.
      case OPEN_TRANSACTIONS -> chore.switchesOver() ? End.AT_REPAIR : End.WHEN_REDUNDANT;
      case RETRIES -> End.WHEN_REDUNDANT;
    };
  }

  /** Whether the round would demand something of Primacy while this complication lasts. */
  boolean mattersIn(Round round) {
    return switch (this) {
      case RETRIES, PRIMARY_LOCKS, OPEN_TRANSACTIONS -> true;
      case STANDBY_LOCKS, LONG_QUERIES ->
          round.promisesWrites() || round.chore() == Chore.REPLACE_PRIMARY;
      case SLOW_REPLAY ->
          round.chore().switchesOver()
              || round.chore() == Chore.REPLACE_STANDBY
              || round.fault() == Fault.CRASH
              || round.fault() == Fault.POWER_LOSS;
    };
  }

  /** Whether the complication alone may stop commits, or delay a failover by minutes. */
  boolean mayStopWrites(SoakPlan.CommitMode mode) {
    return switch (this) {
      case RETRIES, STANDBY_LOCKS, OPEN_TRANSACTIONS -> false;
      case LONG_QUERIES -> mode == SoakPlan.CommitMode.REMOTE_APPLY;
      case PRIMARY_LOCKS, SLOW_REPLAY -> true;
    };
  }
}
