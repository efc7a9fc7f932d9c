package dev.primacy.simulation;

import dev.primacy.core.node.ContractWorld;
import dev.primacy.core.node.FailoverCandidateContract;

/** Checks that a simulated standby is detached like a real one, even while its replay is held. */
final class SimulatedFailoverCandidateTest extends FailoverCandidateContract {

  @Override
  protected ContractWorld newWorld() {
    return new SimulatedBench();
  }
}
