package dev.primacy.manager.group;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.ForwardRequest;
import dev.primacy.api.v1.ForwardResponse;
import dev.primacy.api.v1.LeaveRequest;
import dev.primacy.api.v1.LeaveResponse;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.api.v1.PingRequest;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.ShareProbesRequest;
import dev.primacy.api.v1.ShareProbesResponse;
import dev.primacy.api.v1.TestFencesRequest;
import dev.primacy.api.v1.TestFencesResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.config.BuildVersion;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.config.OtherManagers;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.ManagerDisks;
import dev.primacy.manager.rpc.ConnectedClients;
import dev.primacy.manager.rpc.RequestRouter;
import dev.primacy.os.InstalledProgram;
import dev.primacy.tls.TlsFiles;
import dev.primacy.wire.ApiEnums;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Serves the calls of the other managers. */
public final class PeerService extends ManagerServiceGrpc.ManagerServiceImplBase {

  private final ManagerId self;
  private final String zone;
  private final Optional<TlsFiles> tls;
  private final List<String> configured;
  private final JoinedGroup membership;
  private final ManagerDisks disks;
  private final Supplier<LogStatus> status;
  private final AgentStreams.Inbox inbox;
  private final RequestRouter router;
  private final Runnable leaveGroup;
  private final Function<TestFencesRequest, TestFencesResponse> fenceTests;
  private final ConnectedClients clients;

  public PeerService(
      ManagerSettings settings,
      JoinedGroup membership,
      ManagerDisks disks,
      Supplier<LogStatus> status,
      AgentStreams.Inbox inbox,
      RequestRouter router,
      Runnable leaveGroup,
      Function<TestFencesRequest, TestFencesResponse> fenceTests,
      ConnectedClients clients) {
    this.self = settings.id();
    this.zone = settings.zone();
    this.tls = settings.tls();
    this.configured = settings.peers().stream().map(peer -> peer.id().name()).toList();
    this.membership = membership;
    this.disks = disks;
    this.status = status;
    this.inbox = inbox;
    this.router = router;
    this.leaveGroup = leaveGroup;
    this.fenceTests = fenceTests;
    this.clients = clients;
  }

  @Override
  public void ping(PingRequest request, StreamObserver<PingResponse> answer) {
    LogStatus log = status.get();
    PingResponse.Builder response =
        PingResponse.newBuilder()
            .setManager(self.name())
            .setZone(zone)
            .setLeading(log.role() == LogStatus.Role.LEADER)
            .setApplied(log.applied())
            .setVersion(BuildVersion.TEXT)
            .setNotRestarted(InstalledProgram.isReplaced())
            .setFeatureLevel(AllClusters.NEWEST_LEVEL)
            .setGroup(membership.group().toString())
            .addAllFounders(membership.founders())
            .addAllFounding(configured);
    if (log.hasCommittedMembers()) {
      log.members().forEach(m -> response.addMembers(m.id() + "." + m.incarnation()));
    }
    tls.map(ConnectionSecurity::readCertificateStatus).ifPresent(response::setCertificate);
    response.addAllClientCertificates(clients.listExpiringCertificates());
    disks.find(self).ifPresent(response::setDisk);
    response.addAllAddresses(OtherManagers.toMessages(log));
    log.leader().map(ManagerId::name).ifPresent(response::setLeader);
    answer.onNext(response.build());
    answer.onCompleted();
  }

  @Override
  public void forward(ForwardRequest request, StreamObserver<ForwardResponse> answer) {
    RequestRouter.answer(answer, () -> router.handleForwarded(request, tls));
  }

  @Override
  public void testFences(TestFencesRequest request, StreamObserver<TestFencesResponse> answer) {
    RequestRouter.answer(answer, () -> fenceTests.apply(request));
  }

  @Override
  public void leave(LeaveRequest request, StreamObserver<LeaveResponse> answer) {
    RequestRouter.answer(
        answer,
        () -> {
          leaveGroup.run();
          return LeaveResponse.getDefaultInstance();
        });
  }

  @Override
  public StreamObserver<ShareProbesRequest> shareProbes(
      StreamObserver<ShareProbesResponse> answer) {
    return new StreamObserver<>() {
      @Override
      public void onNext(ShareProbesRequest shared) {
        if (Names.isName(shared.getObserver())) {
          ManagerId observer = new ManagerId(shared.getObserver());
          shared.getProbesList().forEach(probe -> acceptSharedProbe(observer, probe));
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

  private void acceptSharedProbe(ManagerId observer, dev.primacy.api.v1.Probe shared) {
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
