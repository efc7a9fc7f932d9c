package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.postgres.LockHolderLookup;
import java.io.IOException;

/** Reads the fact of {@link RepairPlan#LOCK_TABLE} from the real server, and makes its change. */
public record FullLockTable(LockHolderLookup holders)
    implements Resource<Boolean, RepairPlan.Repair> {

  @Override
  public Boolean read(Turn turn) throws IOException {
    return holders.isTableFull();
  }

  @Override
  public void apply(RepairPlan.Repair repair) {
    holders.terminateTopHolderIfFull();
  }
}
