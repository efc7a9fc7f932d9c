package dev.primacy.simulation.postgres;

/** Observes all simulated servers at once, which no simulated process can do. */
public interface GlobalObserver {

  /**
   * A server told a session that its commit is safe.
   *
   * @param asked whether the server waited for any standby
   */
  void acknowledged(SimulatedHost host, SimulatedWalRecord record, boolean asked);

  /** A server acknowledged a commit only because another program used a standby's name. */
  default void acknowledgedByForeignStandby(SimulatedHost host, SimulatedWalRecord record) {}

  /**
   * A primary accepted a standby's report that it flushed up to {@code claimed}. The standby really
   * holds {@code held}.
   */
  void claimed(
      SimulatedHost primary,
      SimulatedWalRecord primaryWal,
      SimulatedHost standby,
      SimulatedWalRecord held,
      long claimed);

  /** A server left recovery; {@code first} is the first record of its new timeline. */
  void promoted(SimulatedHost host, SimulatedWalRecord first);

  /**
   * Clients can read on a primary: everything that it holds now, and all commits acknowledged
   * later.
   */
  void opened(SimulatedHost host, SimulatedWalRecord visible);

  /** A primary lets the consumers of failover slots read its WAL up to this record. */
  default void releasedToConsumers(SimulatedHost host, SimulatedWalRecord released) {}

  /** An observer that ignores all events. */
  GlobalObserver BLIND =
      new GlobalObserver() {
        @Override
        public void acknowledged(SimulatedHost host, SimulatedWalRecord record, boolean asked) {}

        @Override
        public void claimed(
            SimulatedHost primary,
            SimulatedWalRecord primaryWal,
            SimulatedHost standby,
            SimulatedWalRecord held,
            long claimed) {}

        @Override
        public void promoted(SimulatedHost host, SimulatedWalRecord first) {}

        @Override
        public void opened(SimulatedHost host, SimulatedWalRecord visible) {}
      };
}
