package dev.primacy.manager.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.api.v1.TestFencesResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.Member;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.control.UnknownClusterRefusal;
import dev.primacy.manager.group.PeerService;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends an operator's requests to a follower, over real connections with TLS. */
final class RequestRouterTest {

  private static final ManagerId FOLLOWER = new ManagerId("m1");
  private static final ManagerId LEADER = new ManagerId("m2");
  private static final int CLOSED_PORT = 1;

  @TempDir static Path directory;

  private final BlockingQueue<RequestRecord> audit = new LinkedBlockingQueue<>();
  private final AtomicInteger runs = new AtomicInteger();
  private final List<Runnable> cleanUps = new ArrayList<>();
  private final Map<ManagerId, TlsFiles> certificates = new HashMap<>();
  private volatile LogStatus leadersView = status(LogStatus.Role.LEADER, LEADER);
  private volatile Runnable inHandler = () -> {};
  private Server leader;
  private ManagedChannel operator;

  @BeforeAll
  static void issueCertificates() throws IOException {
    TestCa ca = TestCa.create(directory);
    ca.issue(new CertificateHolder(CertificateRole.MANAGER, "m"), 1);
    ca.issue(new CertificateHolder(CertificateRole.OPERATOR, "ada"), 1);
  }

  @BeforeEach
  void start() throws IOException {
    leader = manager(LEADER, () -> leadersView, CLOSED_PORT);
    connectTo(startFollower(leader.getPort()));
  }

  private Server startFollower(int leadersPort) throws IOException {
    return manager(FOLLOWER, () -> status(LogStatus.Role.FOLLOWER, LEADER), leadersPort);
  }

  private void connectTo(Server manager) throws IOException {
    operator =
        NettyChannelBuilder.forAddress(
                "127.0.0.1",
                manager.getPort(),
                ConnectionSecurity.createChannelCredentials(tls(CertificateRole.OPERATOR)))
            .build();
    cleanUps.add(operator::shutdownNow);
  }

  @AfterEach
  void stop() {
    cleanUps.forEach(Runnable::run);
  }

  @Test
  void theLeaderServesTheRequestUnderTheOperatorsName() throws InterruptedException, IOException {
    assertThat(switchover().getFrom()).isEqualTo("m2 for ada at 127.0.0.1");

    assertThat(audited())
        .extracting(
            RequestRecord::getBy,
            RequestRecord::getCluster,
            RequestRecord::getRequest,
            RequestRecord::getAnswer)
        .containsExactly(
            "operator ada at 127.0.0.1, serial " + ada().serial(),
            "orders",
            "switchover --to b",
            "begun as operation 7");
    assertThat(audit).isEmpty();
  }

  @Test
  void anOptionOfANewerVersionIsRefusedAndNotSkipped() {
    var option = UnknownFieldSet.newBuilder().mergeVarintField(999, 1).build();
    var request =
        SwitchoverRequest.newBuilder().setCluster("orders").setUnknownFields(option).build();

    assertThatThrownBy(() -> OperatorServiceGrpc.newBlockingStub(operator).switchover(request))
        .hasMessageContaining("needs a newer version of Primacy on m2");
    assertThat(runs).hasValue(0);
  }

  private static CertificateId ada() throws IOException {
    return TestCa.id(tls(CertificateRole.OPERATOR).orElseThrow());
  }

  @Test
  void theLeaderRefusesACertificateWhoseRevocationHasNotReachedTheFollower()
      throws InterruptedException, IOException {
    Objects.requireNonNull(certificates.get(LEADER)).revoked().add(ada());

    assertEnds(Reason.REVOKED, "refused: the certificate");
    assertThat(runs).hasValue(0);
  }

  @Test
  void theHistoryOfANameListsNoOtherCluster() throws InterruptedException {
    inHandler =
        () -> {
          throw UnknownClusterRefusal.build("orders", List.of(new ClusterId("wages")))
              .toException();
        };

    assertEnds(Reason.UNKNOWN_CLUSTER, "refused: the managers know no such cluster");
  }

  @Test
  void aForwardedRequestIsNotForwardedAgain() throws InterruptedException {
    leadersView = status(LogStatus.Role.FOLLOWER, FOLLOWER);

    assertEnds(Reason.NOT_LEADER, "refused: m1 is the leader");
    assertThat(runs).hasValue(0);
  }

  @Test
  void aLeaderThatEndsBeforeItAnswersLeavesTheOutcomeUnknown() throws InterruptedException {
    inHandler =
        () -> {
          CompletableFuture<Boolean> disconnected = new CompletableFuture<>();
          Context.current().addListener(_ -> disconnected.complete(true), Runnable::run);
          leader.shutdownNow();
          disconnected.join();
        };

    assertEnds(Reason.OUTCOME_UNKNOWN, "outcome unknown: the leader m2 did not answer");
    assertThat(runs).hasValue(1);
  }

  @Test
  void aLeaderThatWasDownHasDoneNothing() throws IOException, InterruptedException {
    connectTo(startFollower(CLOSED_PORT));

    assertEnds(Reason.NO_LEADER, "refused: the leader m2 does not answer");
  }

  @Test
  void theSameCommandAgainHasItsOwnRefusalInTheHistory() throws InterruptedException {
    for (int command = 0; command < 2; command++) {
      for (Reason reason : List.of(Reason.TOO_EARLY, Reason.NOT_READY)) {
        inHandler =
            () -> {
              throw Refusal.of(reason, reason.name()).toException();
            };
        assertEnds(reason, "refused: " + reason);
      }
    }
  }

  /** The command repeats such a request several times a second, for as long as its timeout. */
  @ParameterizedTest
  @EnumSource(names = {"NO_LEADER", "NOT_LEADER", "OVERLOADED", "TOO_EARLY"})
  void theHistoryHasOnlyTheFirstRefusalOfARepeatedRequest(Reason reason)
      throws InterruptedException {
    inHandler =
        () -> {
          throw Refusal.of(reason, "not now").toException();
        };
    assertEnds(reason, "refused: not now");
    assertRefused(reason);
    assertRefused(reason);
    inHandler = () -> {};

    switchover();

    assertThat(audited().getAnswer()).isEqualTo("begun as operation 7");
  }

  /** A manager without a group answers most requests like this. */
  @Test
  void aRequestThatIsNotServedHasNoUnknownOutcome() throws IOException, InterruptedException {
    connectTo(leader);
    inHandler =
        () -> {
          throw Status.UNIMPLEMENTED.asRuntimeException();
        };

    assertThatThrownBy(this::switchover).hasMessage("UNIMPLEMENTED");
    assertThat(audited().getAnswer()).startsWith("refused: ");
  }

  @Test
  void aHandlerRunsAgainWhileTheClusterChangesButNotForever() throws InterruptedException {
    inHandler =
        () -> {
          throw new ReplicatedClusters.ChangedMeanwhileException();
        };

    assertEnds(Reason.STALE, "refused: the cluster kept changing");
    assertThat(runs).hasValue(5);
  }

  private void assertEnds(Reason reason, String inAudit) throws InterruptedException {
    assertRefused(reason);
    assertThat(audited().getAnswer()).startsWith(inAudit);
  }

  private void assertRefused(Reason reason) {
    assertThat(Refusal.fromFailure(catchThrowable(this::switchover)))
        .map(Refusal::reason)
        .contains(reason);
  }

  private RequestRecord audited() throws InterruptedException {
    return Objects.requireNonNull(audit.poll(1, TimeUnit.MINUTES));
  }

  private SwitchoverResponse switchover() {
    return OperatorServiceGrpc.newBlockingStub(operator)
        .switchover(SwitchoverRequest.newBuilder().setCluster("orders").setTo("b").build());
  }

  /**
   * Starts a manager's port that serves only switchovers. It expects the other manager at {@code
   * otherPort}.
   */
  private Server manager(ManagerId id, Supplier<LogStatus> group, int otherPort)
      throws IOException {
    Address other = new Address("127.0.0.1", otherPort);
    var all =
        Stream.of(FOLLOWER, LEADER)
            .map(each -> new ManagerSettings.Peer(each, other, other, other))
            .toList();
    var settings = new ManagerSettings(id, directory, all, tls(CertificateRole.MANAGER));
    certificates.put(id, settings.tls().orElseThrow());
    var peers = new PeerManagers(settings);
    var router = new RequestRouter(id, group, peers);
    var method = OperatorServiceGrpc.getSwitchoverMethod();
    router.add(
        method,
        request -> {
          runs.incrementAndGet();
          inHandler.run();
          return SwitchoverResponse.newBuilder()
              .setOperation(7)
              .setFrom(id + " for " + request.getRequestedBy())
              .build();
        });
    var joined =
        new JoinedGroup(
            new FakeLog(),
            new Member(id, 1, other.toString(), other.toString()),
            new UUID(0, 0),
            List.of());
    Server server =
        ApiPort.createServerBuilder(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                settings.tls(),
                audit::add)
            .addService(
                router.bindService(new ServiceDescriptor(OperatorServiceGrpc.SERVICE_NAME, method)))
            .addService(
                new PeerService(
                    settings,
                    joined,
                    peers.disks(),
                    group,
                    (_, _) -> {},
                    router,
                    () -> {},
                    _ -> TestFencesResponse.getDefaultInstance(),
                    new ConnectedClients()))
            .build()
            .start();
    cleanUps.add(peers::close);
    cleanUps.add(server::shutdownNow);
    return server;
  }

  private static Optional<TlsFiles> tls(CertificateRole role) throws IOException {
    return Optional.of(TlsFiles.open(directory, role, _ -> {}));
  }

  private static LogStatus status(LogStatus.Role role, ManagerId leader) {
    return new LogStatus(role, 1, Optional.of(leader), 0, 0, List.of(), -1, true);
  }
}
