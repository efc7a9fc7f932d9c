package dev.primacy.agent.local;

import dev.primacy.core.node.ContractWorld;
import dev.primacy.core.node.FailoverCandidateContract;
import java.io.IOException;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs the contract tests for failover candidates on real PostgreSQL servers. */
@ExtendWith(OrdinaryUser.class)
class FailoverCandidateContractIT extends FailoverCandidateContract {

  @Override
  protected ContractWorld newWorld() throws IOException {
    return new RealWorld();
  }
}
