package dev.primacy.core.reconciliation.slots;

/** What a running server can do with logical slots. */
public enum SlotSupport {
  /** Its {@code wal_level} allows none. */
  NONE,
  /** They stay on the server on which they were made. */
  LOCAL,
  /** Standbys can keep copies. */
  FAILOVER;

  /** From this version on, the first logical slot enables logical decoding without a restart. */
  public static final int FIRST_THAT_DECODES_ON_DEMAND = 19;

  /** Takes the settings {@code wal_level} and {@code server_version_num}. */
  public static SlotSupport of(String walLevel, int number) {
    boolean isOnDemand =
        walLevel.equals("replica") && number / 10_000 >= FIRST_THAT_DECODES_ON_DEMAND;
    return isOnDemand || walLevel.equals("logical") ? ofVersion(number) : NONE;
  }

  /**
   * Before 17.7 and 18.1, PostgreSQL refuses a missing slot in {@code synchronized_standby_slots}.
   * A promotion would fail because of that, and so would parallel queries.
   */
  private static SlotSupport ofVersion(int number) {
    return number >= 170007 && number != 180000 ? FAILOVER : LOCAL;
  }
}
