package dev.primacy.client;

import java.sql.Connection;
import java.util.Properties;

/**
 * A connection of the PostgreSQL driver, with all that led to it.
 *
 * @param topology the topology from which the address was taken
 */
record RoutedConnection(
    Connection jdbc, String address, Topology topology, ServerChoice choice, Properties login) {
  boolean isToPrimary() {
    return topology.isPrimaryAt(address);
  }

  /**
   * Whether this connection's epoch is over. For a primary, that is when the next epoch begins: the
   * primary is fenced then, or has stopped for a switchover. A standby serves reads until the next
   * primary is confirmed.
   */
  boolean isOutdatedBy(Topology newest) {
    return (isToPrimary() ? newest.begunEpoch() : newest.epoch()) > topology.epoch();
  }

  /** Leaves out the password. */
  @Override
  public String toString() {
    return "connection to %s in epoch %d".formatted(address, topology.epoch());
  }
}
