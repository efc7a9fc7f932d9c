package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.cli.command.Poller;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;

/** A failover or switchover that an operator requested, identified by its number in the log. */
record RequestedOperation(ManagerClient managers, String cluster, long operation) {

  /** Waits until the operation has ended. This works across changes of the leader. */
  OperationRecord awaitOutcome(int seconds) {
    ExplainRequest request =
        ExplainRequest.newBuilder().setCluster(cluster).setOperation(operation).build();
    return new Poller(Duration.ofSeconds(seconds))
        .pollUntil(() -> {
          OperationRecord record = managers.query(o -> o.explain(request)).getOperation();
          boolean ended =
              record.getId() == operation && record.getOutcome() != Outcome.OUTCOME_UNDER_WAY;
          return ended ? Optional.of(record) : Optional.empty();
        })
        .orElseThrow(() ->
            new CommandFailure(
                Exit.STILL_RUNNING,
                "operation %d is still in progress; to see the result later: primacy history"
                    .formatted(operation)));
  }
}
