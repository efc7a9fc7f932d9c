package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.CreateClusterResponse;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Policy;
import dev.primacy.core.cluster.Policy.Budget;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.wire.ValueMapper;
import java.time.Duration;
import java.util.Optional;

/** Handles requests to create a cluster. */
record CreateClusterHandler(ReplicatedClusters clusters, AgentStreams agents) {

  CreateClusterResponse handle(CreateClusterRequest request) {
    if (!Names.isName(request.getCluster())) {
      throw Refusal.of(
              Reason.BAD_NAME,
              "cluster name '%s' is not of the form %s"
                  .formatted(request.getCluster(), Names.GRAMMAR))
          .toException();
    }
    Policy policy = policy(request);
    ClusterId id = new ClusterId(request.getCluster());
    if (agents.lost().containsKey(id)) {
      throw Refusal.of(
              Reason.NAME_TAKEN,
              "the name '%s' belongs to a cluster whose record these managers lost; to recover"
                      .formatted(id)
                  + " it: primacy managers recover; or give the new cluster another name")
          .toException();
    }
    var applied = clusters.commit(new Entry.Change.CreateCluster(id, policy));
    if (applied.result() != AllClusters.Outcome.DONE) {
      throw Refusal.of(
              Reason.NAME_TAKEN, "there is already a cluster '" + id + "'; choose another name")
          .toException();
    }
    return CreateClusterResponse.newBuilder()
        .setCluster(id.name())
        .setRevision(applied.index())
        .setPolicy(ValueMapper.write(policy))
        .build();
  }

  private static Policy policy(CreateClusterRequest request) {
    Policy policy = durability(request);
    if (!request.hasIsolationLimitMillis()) {
      return policy;
    }
    Duration limit = Duration.ofMillis(request.getIsolationLimitMillis());
    if (!limit.isZero() && limit.compareTo(Policy.SHORTEST_ISOLATION_LIMIT) < 0) {
      throw Refusal.of(
              Reason.BAD_MESSAGE,
              "an isolation limit of %d ms is too short: give 0 for none, or at least %d ms"
                  .formatted(limit.toMillis(), Policy.SHORTEST_ISOLATION_LIMIT.toMillis()))
          .toException();
    }
    return policy.withIsolationLimit(Optional.of(limit).filter(Duration::isPositive));
  }

  private static Policy durability(CreateClusterRequest request) {
    int failovers = request.getMaxFailovers();
    Budget budget = failovers > 0 ? new Budget(failovers, Budget.DEFAULT.calm()) : Budget.DEFAULT;
    if (!request.getAsync()) {
      return Policy.QUORUM.withBudget(budget);
    }
    Policy async = Policy.ASYNC.withBudget(budget).withLossBound(request.getMaxDataLossBytes());
    return request.getLeaseWithoutWatchdog() ? async.withLease(Policy.Lease.DEFAULT) : async;
  }
}
