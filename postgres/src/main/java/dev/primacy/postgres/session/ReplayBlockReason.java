package dev.primacy.postgres.session;

/** The reason, as shown to operators, why a standby does not replay WAL that it has received. */
public enum ReplayBlockReason {
  PAUSED("it was paused; to continue: select pg_wal_replay_resume()"),
  DELAYED("recovery_min_apply_delay delays it"),
  IN_CONFLICT("a query on this node conflicts with it; see pg_stat_activity");

  private final String words;

  ReplayBlockReason(String words) {
    this.words = words;
  }

  /** The reason in words, with what operators can do or where they can look. */
  public String words() {
    return words;
  }
}
