package dev.primacy.manager;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.CreateClusterResponse;
import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.FailoverRequest;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.ForwardRequest;
import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.OrderRecord;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.api.v1.ResumeFailoversRequest;
import dev.primacy.api.v1.ResumeFailoversResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.SubmissionResult.Applied;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.ManagerId;
import dev.primacy.core.cluster.Names;
import dev.primacy.core.cluster.Policy;
import dev.primacy.wire.OperationMapper;
import dev.primacy.wire.ValueMapper;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Serves operators' requests and orders. Requests are answered from the newest state that this
 * manager has seen.
 */
final class OperatorRequestHandler extends OperatorServiceGrpc.OperatorServiceImplBase {

  private static final long COMMIT_SECONDS = 5;

  private final ManagerSettings settings;
  private final ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log;
  private final OperatorQuestions questions;
  private final PeerManagers peers;
  private final AgentStreams agents;
  private final PoolerStreams poolers;
  private final Clock audit;

  OperatorRequestHandler(
      ManagerSettings settings,
      ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
      OperatorQuestions questions,
      PeerManagers peers,
      AgentStreams agents,
      PoolerStreams poolers,
      Clock audit) {
    this.settings = settings;
    this.log = log;
    this.questions = questions;
    this.peers = peers;
    this.agents = agents;
    this.poolers = poolers;
    this.audit = audit;
  }

  @Override
  public void createCluster(
      CreateClusterRequest request, StreamObserver<CreateClusterResponse> answer) {
    answer(answer, () -> create(request));
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
    answer(
        answer,
        () ->
            request.getInspect()
                ? questions.inspectedStatus(request.getCluster())
                : questions.status(request.getCluster()));
  }

  @Override
  public void explain(ExplainRequest request, StreamObserver<ExplainResponse> answer) {
    answer(answer, () -> questions.explain(request));
  }

  @Override
  public void history(HistoryRequest request, StreamObserver<HistoryResponse> answer) {
    answer(answer, () -> questions.history(request.getCluster()));
  }

  @Override
  public void switchover(SwitchoverRequest request, StreamObserver<SwitchoverResponse> answer) {
    answer(answer, () -> order(request));
  }

  /** Orders a switchover, through the leader if that is another manager. */
  SwitchoverResponse order(SwitchoverRequest request) {
    return leaderElsewhere()
        .map(leader ->
            peers
                .forward(leader, ForwardRequest.newBuilder().setSwitchover(request).build())
                .getSwitchover())
        .orElseGet(() -> switchoverHere(request));
  }

  /** Orders a switchover, if this manager leads. */
  SwitchoverResponse switchoverHere(SwitchoverRequest request) {
    questions.snapshot(request.getCluster());
    return SwitchoverHandler.asking(agents, orders()).order(request).toBuilder()
        .addAllWarnings(
            request.getDryRun() ? poolers.warnings(new ClusterId(request.getCluster())) : List.of())
        .build();
  }

  @Override
  public void failover(FailoverRequest request, StreamObserver<FailoverResponse> answer) {
    answer(
        answer,
        () ->
            leaderElsewhere()
                .map(leader ->
                    peers
                        .forward(leader, ForwardRequest.newBuilder().setFailover(request).build())
                        .getFailover())
                .orElseGet(() -> failoverHere(request)));
  }

  /** Orders a forced failover, if this manager leads. */
  FailoverResponse failoverHere(FailoverRequest request) {
    questions.snapshot(request.getCluster());
    return new ForcedFailoverHandler(orders()).order(request);
  }

  @Override
  public void resumeFailovers(
      ResumeFailoversRequest request, StreamObserver<ResumeFailoversResponse> answer) {
    answer(
        answer,
        () ->
            leaderElsewhere()
                .map(leader ->
                    peers
                        .forward(
                            leader, ForwardRequest.newBuilder().setResumeFailovers(request).build())
                        .getResumeFailovers())
                .orElseGet(() -> resumeHere(request)));
  }

  /** Ends the delay of automatic failovers, if this manager leads. */
  ResumeFailoversResponse resumeHere(ResumeFailoversRequest request) {
    questions.snapshot(request.getCluster());
    return new ResumeFailoversHandler(orders()).order(request);
  }

  @Override
  public void restartServer(
      RestartServerRequest request, StreamObserver<RestartServerResponse> answer) {
    answer(
        answer,
        () ->
            new ServerRestartHandler(agents)
                .order(questions.snapshot(request.getCluster()), request));
  }

  @Override
  public void reinitNode(ReinitNodeRequest request, StreamObserver<ReinitNodeResponse> answer) {
    answer(
        answer,
        () ->
            leaderElsewhere()
                .map(leader ->
                    peers
                        .forward(leader, ForwardRequest.newBuilder().setReinitNode(request).build())
                        .getReinitNode())
                .orElseGet(() -> reinitHere(request)));
  }

  /** Orders that a standby's data are replaced, if this manager leads. */
  ReinitNodeResponse reinitHere(ReinitNodeRequest request) {
    questions.snapshot(request.getCluster());
    return new ReinitHandler(orders()).order(request);
  }

  @Override
  public void removeNode(RemoveNodeRequest request, StreamObserver<RemoveNodeResponse> answer) {
    ForwardRequest forwarded = ForwardRequest.newBuilder().setRemoveNode(request).build();
    answer(
        answer,
        () ->
            leaderElsewhere()
                .map(leader -> peers.forward(leader, forwarded).getRemoveNode())
                .orElseGet(() -> removeHere(request)));
  }

  /** Forgets a node, if this manager leads. */
  RemoveNodeResponse removeHere(RemoveNodeRequest request) {
    questions.snapshot(request.getCluster());
    requireNewestLevel();
    return new RemoveNodeHandler(orders()).order(request);
  }

  /** Writes an answered order to the log, through the leader if that is another manager. */
  void recordOrder(OrderRecord order) {
    leaderElsewhere()
        .ifPresentOrElse(
            leader ->
                peers.forward(leader, ForwardRequest.newBuilder().setRecordOrder(order).build()),
            () -> recordOrderHere(order));
  }

  void recordOrderHere(OrderRecord order) {
    requireNewestLevel();
    record(new Entry(new Entry.Change.RecordOrder(OperationMapper.read(order)), audit.millis()));
  }

  /**
   * A manager stops at an entry that it does not know, so new kinds wait until all are upgraded.
   */
  private void requireNewestLevel() {
    if (log.state().featureLevel() < AllClusters.NEWEST_LEVEL) {
      peers.ping().forEach(OperatorRequestHandler::requireUpgraded);
      record(
          new Entry(new Entry.Change.RaiseFeatureLevel(AllClusters.NEWEST_LEVEL), audit.millis()));
    }
  }

  static void requireUpgraded(ManagerId manager, Optional<PingResponse> answer) {
    if (answer.filter(a -> a.getFeatureLevel() >= AllClusters.NEWEST_LEVEL).isEmpty()) {
      throw Refusal.of(
              Reason.NOT_READY,
              "nothing was changed: first start %s with this version of Primacy".formatted(manager))
          .toException();
    }
  }

  private OperatorOrderWriter orders() {
    return new LoggedOrders(
        cluster -> questions.snapshot(cluster.name()).view(),
        entry -> submit(entry, "it may still take effect: check primacy history"),
        log,
        audit);
  }

  private Optional<ManagerId> leaderElsewhere() {
    return log.status().leader().filter(leader -> !leader.equals(settings.id()));
  }

  /** Creates a cluster, if this manager leads. */
  CreateClusterResponse createHere(CreateClusterRequest request) {
    if (!Names.isName(request.getCluster())) {
      throw Refusal.of(
              Reason.BAD_NAME,
              "cluster name '%s' is not of the form %s"
                  .formatted(request.getCluster(), Names.GRAMMAR))
          .toException();
    }
    Policy policy = RequestedPolicy.of(request);
    ClusterId id = new ClusterId(request.getCluster());
    if (agents.lost().containsKey(id)) {
      throw Refusal.of(
              Reason.NAME_TAKEN,
              "the name '%s' belongs to a cluster whose record these managers lost; to recover"
                      .formatted(id)
                  + " it: primacy managers recover; or give the new cluster another name")
          .toException();
    }
    Applied<AllClusters.Outcome> answer =
        submit(
            new Entry(new Entry.Change.CreateCluster(id, policy), audit.millis()),
            "it may still be created: check primacy status");
    if (answer.result() != AllClusters.Outcome.DONE) {
      throw Refusal.of(
              Reason.NAME_TAKEN, "there is already a cluster '" + id + "'; choose another name")
          .toException();
    }
    return CreateClusterResponse.newBuilder()
        .setCluster(id.name())
        .setRevision(answer.index())
        .setPolicy(ValueMapper.write(policy))
        .build();
  }

  private CreateClusterResponse create(CreateClusterRequest request) {
    return leaderElsewhere()
        .map(leader ->
            peers
                .forward(leader, ForwardRequest.newBuilder().setCreateCluster(request).build())
                .getCreateCluster())
        .orElseGet(() -> createHere(request));
  }

  /** Writes a whole record to the log, and returns whether it was applied. */
  boolean record(Entry entry) {
    return submit(entry, "it may still take effect: check primacy status").result()
        == AllClusters.Outcome.DONE;
  }

  /**
   * Writes an entry to the log, and waits until it is applied.
   *
   * @param ifUnknown what an operator must know if it is not certain that the entry is committed
   */
  private Applied<AllClusters.Outcome> submit(Entry entry, String ifUnknown) {
    return switch (submit(entry)) {
      case Applied<AllClusters.Outcome> applied -> applied;
      case SubmissionResult.NotLeading<AllClusters.Outcome>(var leader) -> throw notLeading(leader);
      case SubmissionResult.Refused<AllClusters.Outcome>(var reason) ->
          throw Refusal.of(Reason.OVERLOADED, "nothing was changed: " + reason).toException();
      case SubmissionResult.Unknown<AllClusters.Outcome>(var reason) ->
          throw Refusal.of(
                  Reason.OUTCOME_UNKNOWN, reason + "; " + ifUnknown + " before you repeat it")
              .toException();
    };
  }

  private SubmissionResult<AllClusters.Outcome> submit(Entry entry) {
    try {
      return log.submit(entry).toCompletableFuture().get(COMMIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return new SubmissionResult.Unknown<>("the Raft log did not answer: " + e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new SubmissionResult.Unknown<>("interrupted");
    }
  }

  static StatusRuntimeException notLeading(Optional<ManagerId> leader) {
    return leader
        .map(l ->
            Refusal.of(Reason.NOT_LEADER, l + " is the leader: send the order there")
                .with("leader", l.name()))
        .orElse(
            Refusal.of(
                Reason.NO_LEADER,
                "no manager leads now, so nothing was ordered; try again in a second"))
        .toException();
  }

  private static <T> void answer(StreamObserver<T> answer, Supplier<T> response) {
    try {
      answer.onNext(response.get());
      answer.onCompleted();
    } catch (StatusRuntimeException e) {
      answer.onError(e);
    }
  }
}
