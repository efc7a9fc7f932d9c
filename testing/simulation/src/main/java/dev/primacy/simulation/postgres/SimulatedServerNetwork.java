package dev.primacy.simulation.postgres;

import java.util.Optional;

/** The simulated network through which PostgreSQL servers find and reach each other. */
public interface SimulatedServerNetwork {

  /** The host with this address, from which other nodes stream. */
  Optional<SimulatedHost> at(String address);

  /** Whether a packet from one host would arrive at the other. */
  boolean reaches(SimulatedHost from, SimulatedHost to);

  /** Whether the host's PostgreSQL port admits new connections from other hosts. */
  boolean isPortOpen(SimulatedHost host);

  /** Returns how long a packet takes, in microseconds. */
  long latency();
}
