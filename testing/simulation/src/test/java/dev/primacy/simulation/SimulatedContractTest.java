package dev.primacy.simulation;

import dev.primacy.core.node.ContractWorld;
import dev.primacy.core.node.PostgresContract;

/**
 * Checks that the simulated server behaves like the real one, as far as the protocol depends on it.
 */
final class SimulatedContractTest extends PostgresContract {

  @Override
  protected ContractWorld newWorld() {
    return new SimulatedBench();
  }
}
