package dev.primacy.manager;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ForwardRequest;
import dev.primacy.api.v1.ForwardResponse;
import dev.primacy.api.v1.LeaveRequest;
import dev.primacy.api.v1.LeaveResponse;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.PingRequest;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.ShareProbesRequest;
import dev.primacy.api.v1.ShareProbesResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ManagerId;
import dev.primacy.core.cluster.Names;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.time.MonoTime;
import dev.primacy.tls.TlsFiles;
import dev.primacy.wire.ApiEnums;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Serves the calls of the other managers. */
final class PeerService extends ManagerServiceGrpc.ManagerServiceImplBase {

  private final ManagerId self;
  private final Optional<TlsFiles> tls;
  private final List<String> configured;
  private final JoinedGroup membership;
  private final Supplier<LogStatus> status;
  private final AgentStreams.Inbox inbox;
  private final OperatorRequestHandler operators;
  private final RecoveryService recoveries;

  PeerService(
      ManagerSettings settings,
      JoinedGroup membership,
      Supplier<LogStatus> status,
      AgentStreams.Inbox inbox,
      OperatorRequestHandler operators,
      RecoveryService recoveries) {
    this.self = settings.id();
    this.tls = settings.tls();
    this.configured = settings.peers().stream().map(peer -> peer.id().name()).toList();
    this.membership = membership;
    this.status = status;
    this.inbox = inbox;
    this.operators = operators;
    this.recoveries = recoveries;
  }

  @Override
  public void ping(PingRequest request, StreamObserver<PingResponse> answer) {
    LogStatus log = status.get();
    PingResponse.Builder response =
        PingResponse.newBuilder()
            .setManager(self.name())
            .setLeading(log.role() == LogStatus.Role.LEADER)
            .setApplied(log.applied())
            .setVersion(BuildVersion.TEXT)
            .setFeatureLevel(AllClusters.NEWEST_LEVEL)
            .setGroup(membership.group().toString())
            .addAllFounders(membership.founders())
            .addAllFounding(configured);
    if (log.hasCommittedMembers()) {
      log.members().forEach(m -> response.addMembers(m.id() + "." + m.incarnation()));
    }
    tls.map(ConnectionSecurity::status).ifPresent(response::setCertificate);
    response.addAllAddresses(OtherManagers.tell(log));
    log.leader().map(ManagerId::name).ifPresent(response::setLeader);
    answer.onNext(response.build());
    answer.onCompleted();
  }

  /**
   * Carries out an order that another manager forwarded. It is never forwarded again: two managers
   * that each take the other for the leader would repeat that forever.
   */
  @Override
  public void forward(ForwardRequest request, StreamObserver<ForwardResponse> answer) {
    try {
      ForwardResponse response =
          switch (request.getOrderCase()) {
            case CREATE_CLUSTER ->
                ForwardResponse.newBuilder()
                    .setCreateCluster(operators.createHere(request.getCreateCluster()))
                    .build();
            case SWITCHOVER ->
                ForwardResponse.newBuilder()
                    .setSwitchover(operators.switchoverHere(request.getSwitchover()))
                    .build();
            case FAILOVER ->
                ForwardResponse.newBuilder()
                    .setFailover(operators.failoverHere(request.getFailover()))
                    .build();
            case RESUME_FAILOVERS ->
                ForwardResponse.newBuilder()
                    .setResumeFailovers(operators.resumeHere(request.getResumeFailovers()))
                    .build();
            case REINIT_NODE ->
                ForwardResponse.newBuilder()
                    .setReinitNode(operators.reinitHere(request.getReinitNode()))
                    .build();
            case REPLACE_MANAGER ->
                ForwardResponse.newBuilder()
                    .setReplaceManager(recoveries.replaceHere(request.getReplaceManager()))
                    .build();
            case RECOVER_CLUSTER ->
                ForwardResponse.newBuilder()
                    .setRecoverCluster(recoveries.recoverHere(request.getRecoverCluster()))
                    .build();
            case ADD_MANAGER ->
                ForwardResponse.newBuilder()
                    .setAddManager(recoveries.addHere(request.getAddManager()))
                    .build();
            case REMOVE_MANAGER ->
                ForwardResponse.newBuilder()
                    .setRemoveManager(recoveries.removeHere(request.getRemoveManager()))
                    .build();
            case REMOVE_NODE ->
                ForwardResponse.newBuilder()
                    .setRemoveNode(operators.removeHere(request.getRemoveNode()))
                    .build();
            case RECORD_ORDER -> {
              operators.recordOrderHere(request.getRecordOrder());
              yield ForwardResponse.getDefaultInstance();
            }
            case ORDER_NOT_SET ->
                throw Refusal.of(
                        Refusal.Reason.BAD_MESSAGE,
                        "the order was not carried out: it needs a newer version of Primacy on "
                            + self)
                    .toException();
          };
      answer.onNext(response);
      answer.onCompleted();
    } catch (StatusRuntimeException e) {
      answer.onError(e);
    }
  }

  @Override
  public void leave(LeaveRequest request, StreamObserver<LeaveResponse> answer) {
    try {
      recoveries.leaveHere();
      answer.onNext(LeaveResponse.getDefaultInstance());
      answer.onCompleted();
    } catch (StatusRuntimeException e) {
      answer.onError(e);
    }
  }

  @Override
  public StreamObserver<ShareProbesRequest> shareProbes(
      StreamObserver<ShareProbesResponse> answer) {
    return new StreamObserver<>() {
      @Override
      public void onNext(ShareProbesRequest shared) {
        if (Names.isName(shared.getObserver())) {
          ManagerId observer = new ManagerId(shared.getObserver());
          shared.getProbesList().forEach(probe -> take(observer, probe));
        }
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        answer.onNext(ShareProbesResponse.getDefaultInstance());
        answer.onCompleted();
      }
    };
  }

  private void take(ManagerId observer, dev.primacy.api.v1.Probe shared) {
    Optional<ProbeResult.Answer> answer = ApiEnums.PROBE_ANSWER.find(shared.getAnswer());
    if (answer.isPresent() && Names.isName(shared.getCluster()) && Names.isName(shared.getNode())) {
      MonoTime at = new MonoTime(System.nanoTime()).minusMillis(shared.getAgeMillis());
      inbox.post(
          new ClusterId(shared.getCluster()),
          new ControllerInput.Probed(
              new NodeId(shared.getNode()), new ProbeResult(observer, answer.get(), at)));
    }
  }
}
