package dev.primacy.localcluster;

import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.OperatorServiceGrpc.OperatorServiceBlockingStub;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ResumeFailoversRequest;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Asks the managers of a local cluster for its state, and gives them orders. Thread-safe. */
final class LocalClusterClient implements AutoCloseable {

  // After a bulk load, the primary may have written much that no manager has seen: see ADR 0016.
  private static final long MOST_LOST_BYTES = 1L << 30;
  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration LEADER_AGREED = Duration.ofMinutes(1);

  private final LocalClusterLayout plan;
  // Guarded by this.
  private @Nullable ManagerClient managers;

  LocalClusterClient(LocalClusterLayout plan) {
    this.plan = plan;
  }

  void create() {
    CreateClusterRequest.Builder request =
        CreateClusterRequest.newBuilder()
            .setCluster(plan.cluster().name())
            .setMaxFailovers(plan.maxFailovers());
    if (plan.isAsync()) {
      request.setAsync(true).setMaxDataLossBytes(MOST_LOST_BYTES).setLeaseWithoutWatchdog(true);
    }
    try (ManagerClient patient =
        new ManagerClient(plan.managerAddresses(), LEADER_AGREED, plan.certificate())) {
      patient.order(operator -> operator.createCluster(request.build()));
    }
  }

  /** Returns the current state as any manager knows it; empty while none answers. */
  Optional<StatusResponse> status() {
    StatusRequest everything = StatusRequest.getDefaultInstance();
    try {
      return Optional.of(ask(operator -> operator.status(everything)));
    } catch (CommandFailure e) {
      return Optional.empty();
    }
  }

  /** Whether this manager says that it is the leader; false while it does not answer. */
  boolean leads(PlannedManager manager) {
    try (ManagerClient one =
        new ManagerClient(List.of(manager.api()), ANSWER, plan.certificate())) {
      return one
          .operator(operator -> operator.status(StatusRequest.getDefaultInstance()))
          .getManagersList()
          .stream()
          .filter(m -> m.getId().equals(manager.id().name()))
          .anyMatch(m -> m.getRole() == ManagerRole.MANAGER_ROLE_LEADER);
    } catch (CommandFailure e) {
      return false;
    }
  }

  ExplainResponse explain() {
    ExplainRequest last = ExplainRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return ask(operator -> operator.explain(last));
  }

  HistoryResponse history() {
    HistoryRequest whole = HistoryRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return ask(operator -> operator.history(whole));
  }

  /** Returns what would prevent a switchover, and what it would cost. */
  SwitchoverResponse wouldSwitchover(NodeId to) {
    SwitchoverRequest request = switchoverTo(to).setDryRun(true).build();
    return ask(operator -> operator.switchover(request));
  }

  private SwitchoverRequest.Builder switchoverTo(NodeId to) {
    return SwitchoverRequest.newBuilder()
        .setCluster(plan.cluster().name())
        .setTo(to.name())
        .setRequestedBy("local cluster");
  }

  /** Orders a switchover, and does not wait for its end. */
  SwitchoverResponse switchover(NodeId to) {
    SwitchoverRequest request = switchoverTo(to).build();
    try (ManagerClient patient =
        new ManagerClient(plan.managerAddresses(), LEADER_AGREED, plan.certificate())) {
      return patient.order(operator -> operator.switchover(request));
    }
  }

  int resumeFailovers() {
    ResumeFailoversRequest request =
        ResumeFailoversRequest.newBuilder().setCluster(plan.cluster().name()).build();
    return ask(operator -> operator.resumeFailovers(request)).getCounted();
  }

  void reinit(NodeId node) {
    ReinitNodeRequest request =
        ReinitNodeRequest.newBuilder()
            .setCluster(plan.cluster().name())
            .setNode(node.name())
            .build();
    var _ = ask(operator -> operator.reinitNode(request));
  }

  private synchronized <T> T ask(Function<OperatorServiceBlockingStub, T> question) {
    if (managers == null) {
      managers = new ManagerClient(plan.managerAddresses(), ANSWER, plan.certificate());
    }
    return managers.leader(question);
  }

  @Override
  public synchronized void close() {
    if (managers != null) {
      managers.close();
    }
  }
}
