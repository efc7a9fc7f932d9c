package dev.primacy.cli;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_RUNNING;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.AdoptRequest;
import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.AdoptionOutcome;
import dev.primacy.api.v1.CacheStatus;
import dev.primacy.api.v1.Choice;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.CreateClusterResponse;
import dev.primacy.api.v1.DeleteClusterRequest;
import dev.primacy.api.v1.DeleteClusterResponse;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.FailoverCheck;
import dev.primacy.api.v1.FailoverFinding;
import dev.primacy.api.v1.FailoverRequest;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.Fencing;
import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.ForcedFailover;
import dev.primacy.api.v1.GetSiteRequest;
import dev.primacy.api.v1.GetSiteResponse;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.HandOverSiteRequest;
import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.OperationPhase;
import dev.primacy.api.v1.OperationProblemKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.PauseRequest;
import dev.primacy.api.v1.PauseResponse;
import dev.primacy.api.v1.PhaseTime;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.api.v1.ResumeRequest;
import dev.primacy.api.v1.ResumeResponse;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Switchover;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.api.v1.Timeline;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.UnprovenRule;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.api.v1.WriteGap;
import dev.primacy.cli.output.Answers;
import dev.primacy.manager.control.UnknownClusterRefusal;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.os.Deadline;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A manager that answers from one imagined cluster, on a real port. */
public final class FakeOperators extends OperatorServiceGrpc.OperatorServiceImplBase
    implements AutoCloseable {

  /** The node whose removal weakens durability. */
  public static final String NEEDED_NODE = "n1";

  static final long NO_LONGER_RECORDED = 1;

  private static final long SWITCHOVER = 40;

  private final Server server;
  private volatile Optional<Refusal> refusal = Optional.empty();
  private volatile String lastRequest = "";
  private volatile boolean isSilent;
  private volatile boolean knowsCluster = true;
  private volatile long delayMillis;
  private volatile long inspectionMillis;
  private volatile StatusResponse status = Answers.status();
  private volatile boolean losesNothing;
  private volatile boolean hasCache;
  private volatile boolean hasLostTarget;
  private volatile boolean isWritingCheckpoint;
  private volatile boolean isUnseen;
  private volatile boolean hasChoice = true;
  private volatile NoActionReason waiting = NoActionReason.NO_ACTION_REASON_UNSPECIFIED;
  private volatile boolean needsOperator;
  private volatile String obstacle = "";
  private volatile List<Diagnostic> warnings = List.of();
  private volatile SwitchoverResponse announced = SwitchoverResponse.getDefaultInstance();
  private volatile Outcome outcome = Outcome.OUTCOME_CONFIRMED;
  private final FakeRecovery recovery = new FakeRecovery(this::reportStatus);
  private final AtomicInteger acceptedRequests = new AtomicInteger();
  private final List<String> restarted = new CopyOnWriteArrayList<>();
  private final Map<String, RestartServerResponse> restartAnswers = new ConcurrentHashMap<>();
  private final Map<String, ServerFindingKind> lateFindings = new ConcurrentHashMap<>();
  private final Queue<GetSiteResponse> siteAnswers = new ConcurrentLinkedQueue<>();

  private final Queue<AdoptResponse> adoptionAnswers = new ConcurrentLinkedQueue<>();

  private record Replay(long incarnation, Duration time, long speed) {}

  private final Map<String, Replay> replays = new ConcurrentHashMap<>();
  private final Map<String, Deadline> replayEnds = new ConcurrentHashMap<>();
  private final AtomicInteger inspections = new AtomicInteger();
  private final AtomicInteger replayed = new AtomicInteger();

  private FakeOperators() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(this)
            .addService(new Topologies())
            .addService(recovery)
            .build()
            .start();
  }

  public static FakeOperators start() throws IOException {
    return new FakeOperators();
  }

  public String address() {
    return "127.0.0.1:" + server.getPort();
  }

  public void refuse(Refusal.Reason reason, String message) {
    refusal = Optional.of(Refusal.of(reason, message));
  }

  void acceptAgain() {
    refusal = Optional.empty();
  }

  /** Takes every request from now on, and answers none. */
  void fallSilent() {
    isSilent = true;
  }

  /** Has no topology, like a follower that has not applied the cluster's first entry yet. */
  void forgetCluster() {
    knowsCluster = false;
  }

  void answerAfterMillis(long millis) {
    delayMillis = millis;
  }

  void inspectForMillis(long millis) {
    inspectionMillis = millis;
  }

  int countInspections() {
    return inspections.get();
  }

  /** What is done about lost managers. */
  public FakeRecovery recovery() {
    return recovery;
  }

  public void reportStatus(StatusResponse next) {
    status = next;
  }

  /** The next requests for an adoption get these answers, one each. */
  public void answerAdoptionsWith(AdoptResponse... answers) {
    adoptionAnswers.addAll(List.of(answers));
  }

  /** A node reports this finding only when some server has been restarted. */
  public void reportAfterARestart(String node, ServerFindingKind kind) {
    lateFindings.put(node, kind);
  }

  /** From now on something stands in the way of every switchover. */
  public void hinderForGood(String found) {
    needsOperator = true;
    hinder(found);
  }

  public void hinder(String found) {
    obstacle = found;
  }

  /** From now on n1 prewarms, and has come so far. */
  public void reportCache(CacheStatus.Builder cache) {
    StatusResponse.Builder next = status.toBuilder();
    next.getClustersBuilder(0).getNodesBuilder(0).getDetailsBuilder().setCache(cache);
    status = next.build();
    hasCache = true;
  }

  /** From now on a switchover can go to n3, but not to n1. */
  public void loseTarget() {
    hasLostTarget = true;
    needsOperator = true;
  }

  /** From now on a switchover costs something. */
  public void warn(String found) {
    warnings = List.of(BACKUP_RUNNING.create(found, ""));
  }

  public void warn(Diagnostic warning) {
    warnings = List.of(warning);
  }

  public void announce(WriteGap gap) {
    announce(SwitchoverResponse.newBuilder().setWriteGap(gap).build());
  }

  public void announce(SwitchoverResponse plan) {
    announced = plan;
  }

  /** A switchover writes a checkpoint until it is cancelled, and a backup begins meanwhile. */
  public void beginBackupDuringTheCheckpoint() {
    isWritingCheckpoint = true;
    outcome = Outcome.OUTCOME_UNDER_WAY;
  }

  /** A switchover stays in this phase until {@link #endWith}. */
  public void waitFor(NoActionReason phase) {
    waiting = phase;
    outcome = Outcome.OUTCOME_UNDER_WAY;
  }

  /** From now on every proof can be had. */
  public void proveAll() {
    losesNothing = true;
  }

  /** No manager knows how far the old primary had come. */
  public void seeNothing() {
    isUnseen = true;
  }

  /** From now on every switchover is aborted before it stops the primary. */
  public void abortBeforeTheStop() {
    outcome = Outcome.OUTCOME_ABORTED;
    hasChoice = false;
  }

  /** What becomes of every switchover. */
  public void endWith(Outcome by) {
    outcome = by;
  }

  /** How many changes were ordered, such as switchovers. */
  public int acceptedRequests() {
    return acceptedRequests.get();
  }

  /** The nodes whose servers were restarted, in this order. */
  public List<String> restarted() {
    return List.copyOf(restarted);
  }

  public String lastRequest() {
    return lastRequest;
  }

  private <T> void answer(Object request, StreamObserver<T> observer, T answer) {
    lastRequest = request.toString().replaceAll("\\s+", " ").strip();
    if (isSilent) {
      return;
    }
    if (refusal.isPresent()) {
      observer.onError(refusal.get().toException());
    } else {
      boolean inspects = request instanceof StatusRequest asked && asked.getInspect();
      long delay = delayMillis + (inspects ? inspectionMillis : 0);
      CompletableFuture.delayedExecutor(delay, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(() -> {
            observer.onNext(answer);
            observer.onCompleted();
          });
    }
  }

  @Override
  public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
    if (request.getInspect()) {
      inspections.incrementAndGet();
    }
    StatusResponse.Builder shown = status.toBuilder();
    shown
        .getClustersBuilderList()
        .forEach(cluster -> cluster.getNodesBuilderList().forEach(this::addReplay));
    answer(request, observer, Diagnostics.addTo(shown.build(), 0));
  }

  /**
   * From this start of its server on, the node replays for so long, and advances with each status.
   */
  public void replay(String node, long incarnation, Duration time) {
    replays.put(node, new Replay(incarnation, time, 1));
  }

  /** From this start of its server on, the node is stuck in its replay. */
  public void stall(String node, long incarnation) {
    replays.put(node, new Replay(incarnation, Duration.ofDays(1), 0));
  }

  /** Whether a status has shown the end of the node's replay. */
  public boolean hasReplayed(String node) {
    return !replays.containsKey(node);
  }

  private void addReplay(NodeStatus.Builder node) {
    Replay replay = replays.get(node.getName());
    if (replay == null || node.getIncarnation() < replay.incarnation()) {
      return;
    }
    if (replayEnds
        .computeIfAbsent(node.getName(), _ -> Deadline.after(replay.time()))
        .hasPassed()) {
      replays.remove(node.getName());
    } else {
      node.setState(NodeState.NODE_STATE_UNRESPONSIVE)
          .getDetailsBuilder()
          .putProgress("replay", replay.speed() * replayed.incrementAndGet());
    }
  }

  @Override
  public void explain(ExplainRequest request, StreamObserver<ExplainResponse> observer) {
    ExplainResponse.Builder response =
        ExplainResponse.newBuilder().setCluster(request.getCluster()).setWaiting(waiting);
    if (isWritingCheckpoint) {
      warn("a backup will be aborted");
      response.setWaiting(NoActionReason.NO_ACTION_REASON_WRITING_CHECKPOINT);
    }
    if (request.getOperation() != NO_LONGER_RECORDED) {
      response.setOperation(
          request.getOperation() == SWITCHOVER ? switchover() : Answers.failover());
    }
    answer(request, observer, response.build());
  }

  @Override
  public void switchover(SwitchoverRequest request, StreamObserver<SwitchoverResponse> observer) {
    if (request.getCancel() == SWITCHOVER) {
      isWritingCheckpoint = false;
      outcome = Outcome.OUTCOME_ABORTED;
      answer(request, observer, SwitchoverResponse.getDefaultInstance());
      return;
    }
    String best = hasLostTarget ? "n3" : "n1";
    String to = request.getTo().isEmpty() ? best : request.getTo();
    String obstacle = hasLostTarget && to.equals("n1") ? "n1 is silent" : this.obstacle;
    boolean prewarms = request.getPrewarm() && hasCache;
    boolean accepts = !request.getDryRun() && obstacle.isEmpty() && !prewarms;
    if (accepts) {
      acceptedRequests.incrementAndGet();
      startAgain("n2");
    }
    answer(
        request,
        observer,
        announced.toBuilder()
            .setFrom("n2")
            .setTo(to)
            .setPrewarmRequest(prewarms ? 1 : 0)
            .setOperation(accepts ? SWITCHOVER : 0)
            .addFindings(
                SwitchoverFinding.newBuilder()
                    .setCheck(SwitchoverCheck.SWITCHOVER_CHECK_TARGET_STREAMS)
                    .setNeedsOperator(needsOperator)
                    .setPassed(obstacle.isEmpty())
                    .setFound(obstacle.isEmpty() ? "n1 streams from the primary" : obstacle))
            .addAllWarnings(warnings)
            .build());
  }

  @Override
  public void failover(FailoverRequest request, StreamObserver<FailoverResponse> observer) {
    boolean states =
        request.getPrimaryIsDown() && request.hasAcceptDataLoss() && obstacle.isEmpty();
    boolean accepts = !request.getDryRun() && (losesNothing || states);
    if (accepts) {
      acceptedRequests.incrementAndGet();
    }
    FailoverResponse.Builder response =
        FailoverResponse.newBuilder()
            .setFrom("n2")
            .setTo(request.getTo())
            .setOperation(accepts ? SWITCHOVER : 0)
            .setFencing(losesNothing ? Fencing.FENCING_PROVABLE : Fencing.FENCING_NEEDS_STATEMENT)
            .addFindings(
                FailoverFinding.newBuilder()
                    .setCheck(FailoverCheck.FAILOVER_CHECK_NODE_HOLDS_MOST)
                    .setPassed(obstacle.isEmpty())
                    .setFound(obstacle.isEmpty() ? "no node holds more" : obstacle));
    if (!losesNothing) {
      response.addGaps(
          UnprovenRule.newBuilder()
              .setEpoch(1)
              .setNumber(7)
              .setRule("1 of (n1_5 n3_6)")
              .addIntactStandbys("n1")
              .setNeeded(2));
      response.setHeld(
          Position.newBuilder()
              .setTimeline(Timeline.newBuilder().setNumber(1))
              .setLsn("0/5000028"));
      if (!isUnseen) {
        response
            .setLacksBytes(56)
            .setSeen(
                Position.newBuilder()
                    .setTimeline(Timeline.newBuilder().setNumber(1))
                    .setLsn("0/5000060"))
            .setSeenMillisAgo(3200);
      }
    }
    answer(request, observer, response.build());
  }

  @Override
  public void restartServer(
      RestartServerRequest request, StreamObserver<RestartServerResponse> observer) {
    RestartServerResponse response =
        restartAnswers.getOrDefault(request.getNode(), RestartServerResponse.getDefaultInstance());
    if (!request.getDryRun() && response.getObstaclesCount() == 0) {
      restarted.add(request.getNode());
      startAgain(request.getNode());
    }
    answer(request, observer, response);
  }

  public void answerRestartOf(String node, RestartServerResponse.Builder response) {
    restartAnswers.put(node, response.build());
  }

  /** The server of a node has started again, and streams. */
  private void startAgain(String node) {
    StatusResponse.Builder next = status.toBuilder();
    next.getClustersBuilder(0).getNodesBuilderList().stream()
        .filter(n -> n.getName().equals(node))
        .forEach(n -> n.setState(NODE_STATE_STREAMING).setIncarnation(n.getIncarnation() + 1));
    for (NodeStatus.Builder each : next.getClustersBuilder(0).getNodesBuilderList()) {
      Optional.ofNullable(lateFindings.remove(each.getName()))
          .ifPresent(kind -> each.getDetailsBuilder().addFindingsBuilder().setKind(kind));
    }
    status = next.build();
  }

  private OperationRecord switchover() {
    OperationRecord.Builder operation = OperationRecord.newBuilder();
    if (outcome == Outcome.OUTCOME_ABORTED) {
      operation
          .getProblemBuilder()
          .setKind(OperationProblemKind.OPERATION_PROBLEM_KIND_PRIMARY_NOT_STOPPED);
    }
    if (hasChoice) {
      operation.setChoice(Choice.newBuilder().setCandidate("n1"));
    }
    return operation
        .setId(SWITCHOVER)
        .setEpoch(3)
        .setOutcome(outcome)
        .setForced(ForcedFailover.newBuilder().setFrom("n2").setTo("n1"))
        .setPlanned(Switchover.newBuilder().setFrom("n2").setTo("n1"))
        .addPhaseTimes(
            PhaseTime.newBuilder()
                .setPhase(OperationPhase.OPERATION_PHASE_FIRST_COMMIT)
                .setMillis(310))
        .build();
  }

  @Override
  public void history(HistoryRequest request, StreamObserver<HistoryResponse> observer) {
    answer(
        request,
        observer,
        HistoryResponse.newBuilder()
            .setCluster(request.getCluster())
            .addOperations(Answers.failover())
            .build());
  }

  /** The site gives these answers in turn, and then repeats the last one. */
  public void reportSite(GetSiteResponse.Builder... answers) {
    for (GetSiteResponse.Builder next : answers) {
      siteAnswers.add(next.build());
    }
  }

  @Override
  public void getSite(GetSiteRequest request, StreamObserver<GetSiteResponse> observer) {
    answer(
        request, observer, siteAnswers.size() > 1 ? siteAnswers.remove() : siteAnswers.element());
  }

  @Override
  public void handOverSite(
      HandOverSiteRequest request, StreamObserver<SiteChangeResponse> observer) {
    answer(request, observer, changeSite(request.getDryRun()));
  }

  @Override
  public void promoteSite(PromoteSiteRequest request, StreamObserver<SiteChangeResponse> observer) {
    answer(request, observer, changeSite(request.getDryRun()));
  }

  @Override
  public void followSite(FollowSiteRequest request, StreamObserver<SiteChangeResponse> observer) {
    answer(request, observer, changeSite(request.getDryRun()));
  }

  private SiteChangeResponse changeSite(boolean dryRun) {
    if (!dryRun) {
      acceptedRequests.incrementAndGet();
    }
    return SiteChangeResponse.newBuilder().setChanged(true).build();
  }

  /** Records the pause, which no agent confirms. */
  @Override
  public void pause(PauseRequest request, StreamObserver<PauseResponse> observer) {
    Pause pause = Pause.newBuilder().setNode(request.getNode()).build();
    if (!request.getDryRun()) {
      StatusResponse.Builder next = status.toBuilder();
      next.getClustersBuilder(0).addPauses(pause);
      status = next.build();
    }
    answer(request, observer, PauseResponse.newBuilder().setPause(pause).build());
  }

  @Override
  public void adopt(AdoptRequest request, StreamObserver<AdoptResponse> observer) {
    answer(
        request,
        observer,
        Objects.requireNonNullElse(
            adoptionAnswers.poll(),
            AdoptResponse.newBuilder()
                .setCluster(request.getCluster())
                .setOutcome(AdoptionOutcome.ADOPTION_OUTCOME_UNDER_WAY)
                .build()));
  }

  @Override
  public void resume(ResumeRequest request, StreamObserver<ResumeResponse> observer) {
    answer(
        request,
        observer,
        ResumeResponse.newBuilder()
            .setCluster(request.getCluster())
            .setCounted(acceptedRequests.getAndIncrement() == 0 ? 5 : 0)
            .build());
  }

  @Override
  public void reinitNode(ReinitNodeRequest request, StreamObserver<ReinitNodeResponse> observer) {
    answer(
        request,
        observer,
        ReinitNodeResponse.newBuilder()
            .setUnderWay(acceptedRequests.getAndIncrement() > 0)
            .build());
  }

  @Override
  public void removeNode(RemoveNodeRequest request, StreamObserver<RemoveNodeResponse> observer) {
    if (request.getNode().equals(NEEDED_NODE) && !request.getConfirmed()) {
      refuse(Refusal.Reason.NEEDS_CONFIRMATION, "this weakens durability");
    }
    answer(request, observer, RemoveNodeResponse.getDefaultInstance());
  }

  @Override
  public void createCluster(
      CreateClusterRequest request, StreamObserver<CreateClusterResponse> observer) {
    answer(
        request,
        observer,
        CreateClusterResponse.newBuilder().setCluster(request.getCluster()).build());
  }

  @Override
  public void deleteCluster(
      DeleteClusterRequest request, StreamObserver<DeleteClusterResponse> observer) {
    answer(
        request,
        observer,
        DeleteClusterResponse.newBuilder().setCluster(request.getCluster()).addNodes("n1").build());
  }

  private final class Topologies extends TopologyServiceGrpc.TopologyServiceImplBase {

    @Override
    public void get(GetTopologyRequest request, StreamObserver<GetTopologyResponse> observer) {
      if (knowsCluster) {
        answer(
            request,
            observer,
            GetTopologyResponse.newBuilder().addClusters(Answers.topology()).build());
      } else if (request.getCluster().isEmpty()) {
        answer(request, observer, GetTopologyResponse.getDefaultInstance());
      } else {
        observer.onError(
            UnknownClusterRefusal.build(request.getCluster(), List.of()).toException());
      }
    }

    @Override
    public void watch(
        WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> observer) {
      observer.onNext(WatchTopologyResponse.newBuilder().setTopology(Answers.topology()).build());
      observer.onNext(
          WatchTopologyResponse.newBuilder()
              .setHeartbeat(TopologyHeartbeat.newBuilder().setManager("m2").setHasLeader(true))
              .build());
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
