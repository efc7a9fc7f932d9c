package dev.primacy.manager.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.GetConfigurationRequest;
import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.LostCluster;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.PauseRequest;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.id.ClusterId;
import dev.primacy.manager.control.UnknownClusterRefusal;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls services that check nothing themselves, with limited and revoked certificates. */
final class GuardedCallTest {

  private static final String OWNER = "clusters/orders.shop/operator/ada";
  private static final String READER = "read-only/operator/bob";

  @TempDir private Path directory;
  private final List<ManagedChannel> channels = new ArrayList<>();
  // What has reached a service: each request, then "half-closed" or "cancelled".
  private final BlockingQueue<Object> served = new LinkedBlockingQueue<>();
  private final BlockingQueue<ServerCall<?, Message>> calls = new LinkedBlockingQueue<>();
  private volatile Consumer<ServerCall<?, Message>> answer =
      call -> call.close(Status.OK, new Metadata());
  private final ConnectedClients clients = new ConnectedClients();
  private TestCa ca;
  private TlsFiles manager;
  private LoopbackServer server;

  @BeforeEach
  void serve() throws IOException {
    ca = TestCa.create(directory);
    manager = ca.issueAndOpen("manager/m1");
    server =
        new LoopbackServer(
            CallerCheckTest.SERVICES.stream().map(this::recording).map(clients::watch).toList(),
            Optional.of(manager));
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    server.close();
  }

  @Test
  void anOwnerReachesNoOtherClusterAndNotTheManagers() throws IOException {
    ManagedChannel owner = connect(ca.issueAndOpen(OWNER));
    ManagedChannel client = connect(ca.issueAndOpen("clusters/orders.shop/client/app"));
    for (ManagedChannel channel : List.of(owner, client)) {
      assertThat(allowed(channel, "wages", false)).isEmpty();
      assertThat(allowed(channel, "wages", true)).isEmpty();
      assertThat(allowed(channel, "", false)).isSubsetOf("Status", "Get", "Watch");
    }
    assertThat(allowed(client, "shop", false)).containsExactlyInAnyOrder("Follow", "Get", "Watch");
    assertThat(allowed(owner, "shop", false))
        .contains("CreateCluster", "ChangeConfiguration", "Switchover", "Status")
        .doesNotContain(
            "RecoverCluster",
            "RemoveManager",
            "FinishUpgrade",
            "LeaveGroup",
            "RevokeCertificate",
            "ListCertificates");
  }

  @Test
  void aReaderOnlyReadsAndMakesDryRunsThatChangeNothing() throws IOException {
    ManagedChannel reader = connect(ca.issueAndOpen(READER));
    List<String> reading = allowed(reader, "orders", false);
    assertThat(reading)
        .containsExactlyInAnyOrder(
            "ConnectedAgents",
            "Explain",
            "GetConfiguration",
            "GetVerification",
            "History",
            "Status",
            "ListCertificates",
            "Get",
            "Watch");
    assertThat(allowed(reader, "orders", true))
        .filteredOn(method -> !reading.contains(method))
        .containsExactlyInAnyOrder("Adopt", "Release", "Switchover", "Failover", "Pause");
    assertThat(allowed(connect(ca.issueAndOpen("read-only/client/app")), "orders", false))
        .containsExactlyInAnyOrder("Get", "Watch");
  }

  @Test
  void answersAboutAllClustersShowAnOwnerOnlyItsOwn() throws IOException {
    ManagedChannel owner = connect(ca.issueAndOpen(OWNER));
    var status = StatusResponse.newBuilder();
    var topologies = GetTopologyResponse.newBuilder();
    var history =
        HistoryResponse.newBuilder()
            .addRequests(RequestRecord.newBuilder().setRequest("revoke wages"));
    List<Message> events = new ArrayList<>();
    for (String name : List.of("orders", "wages")) {
      status.addClusters(ClusterStatus.newBuilder().setName(name));
      status.addSummaries(ClusterSummary.newBuilder().setName(name));
      status.addLost(LostCluster.newBuilder().setName(name));
      status.addCertificates(CertificateStatus.newBuilder().setHolder("agent " + name + "/a"));
      topologies.addClusters(Topology.newBuilder().setCluster(name));
      history.addRequests(RequestRecord.newBuilder().setCluster(name));
      events.add(
          WatchTopologyResponse.newBuilder()
              .setTopology(Topology.newBuilder().setCluster(name))
              .build());
    }
    var operators = OperatorServiceGrpc.newBlockingStub(owner);
    var subscriber = TopologyServiceGrpc.newBlockingStub(owner);
    List<Message> shown = new ArrayList<>();
    answerWith(List.of(status.build()));
    shown.add(operators.status(StatusRequest.getDefaultInstance()));
    answerWith(List.of(history.build()));
    shown.add(operators.history(HistoryRequest.newBuilder().setCluster("orders").build()));
    answerWith(List.of(topologies.build()));
    shown.add(subscriber.get(GetTopologyRequest.getDefaultInstance()));
    answerWith(events);
    subscriber.watch(WatchTopologyRequest.getDefaultInstance()).forEachRemaining(shown::add);

    assertThat(shown)
        .hasSize(4)
        .allSatisfy(each -> assertThat(each.toString()).contains("orders").doesNotContain("wages"));
  }

  @Test
  void anExpiringClientIsNamedToItsClusterWhileItIsConnected()
      throws InterruptedException, IOException {
    Path lasting = ca.issue(new CertificateHolder(CertificateRole.CLIENT, "lasting"), 31);
    Path payroll = ca.issue(new CertificateHolder(CertificateRole.CLIENT, "payroll"), 6, 7);
    TlsFiles expiring = TlsFiles.open(payroll, _ -> {});
    TlsFiles fresh = ca.issueAndOpen("client/daily");
    List<ClientCall<PoolerReport, ?>> open = new ArrayList<>();
    for (TlsFiles each : List.of(TlsFiles.open(lasting, _ -> {}), fresh, expiring, expiring)) {
      open.add(start(connect(each), PoolerServiceGrpc.getFollowMethod()).client);
      open.getLast().sendMessage(PoolerReport.newBuilder().setCluster("wages").build());
      var _ = next(served);
    }
    var facts = StatusResponse.newBuilder().addAllCertificates(clients.listExpiringCertificates());
    facts.addClustersBuilder().setName("orders");
    facts.addClustersBuilder().setName("wages");

    StatusResponse status = Diagnostics.addTo(facts.build(), 0);

    assertThat(status.getCertificatesList()).hasSize(1);
    assertThat(status.getClusters(1).getDiagnosticsList())
        .filteredOn(Diagnostics::isProblem)
        .anyMatch(each -> each.getMessage().contains("client payroll at 127.0.0.1 expires in 0"));
    var owner = new ResponseFilter(new CertificateLimits(List.of("orders"), false));
    assertThat(owner.filter(status).toString()).doesNotContain("payroll");
    for (var call : open) {
      call.cancel("the client ends", null);
      assertThat(next(served)).isEqualTo("cancelled");
    }
    assertThat(clients.listExpiringCertificates()).isEmpty();
  }

  @Test
  void aRefusalNamesNoOtherCluster() throws IOException {
    var subscriber = TopologyServiceGrpc.newBlockingStub(connect(ca.issueAndOpen(OWNER)));
    for (String missing : List.of("orders", "wages")) {
      var refusal =
          UnknownClusterRefusal.build(missing, List.of(new ClusterId("wages"))).toException();
      answer =
          call -> call.close(refusal.getStatus(), Objects.requireNonNull(refusal.getTrailers()));
      Throwable end = catchThrowable(() -> subscriber.get(GetTopologyRequest.getDefaultInstance()));
      assertThat(Refusal.fromFailure(end).orElseThrow().toString())
          .contains("UNKNOWN_CLUSTER")
          .doesNotContain("wages");
    }
  }

  @Test
  void onlyAReaderSeesNoPassword() throws IOException {
    answerWith(
        List.of(
            GetConfigurationResponse.newBuilder()
                .addSettings(setting("parameters.work_mem", "4MB"))
                .addSettings(setting("parameters.archive_command", "push --key=planted"))
                .addSettings(setting("hba", "host all all all ldap ldapbindpasswd=planted"))
                .build()));
    assertThat(configuration(READER))
        .contains("4MB", "ldapbindpasswd=(hidden)")
        .doesNotContain("planted");
    assertThat(configuration(OWNER)).contains("--key=planted");
  }

  @Test
  void aRevokedCertificateIsRefusedOnAnOpenConnectionButItsSuccessorIsNot() throws IOException {
    TlsFiles old = ca.issueAndOpen("operator/ada");
    ManagedChannel open = connect(old);
    assertThat(allowed(open, "orders", false)).contains("Switchover");
    manager.revoked().add(TestCa.id(old));
    assertThat(allowed(open, "orders", false)).isEmpty();
    assertThat(allowed(connect(ca.issueAndOpen("operator/ada")), "orders", false))
        .contains("Switchover");
  }

  @Test
  void theOpenCallsOfARevokedCertificateDoNotKeepItsSuccessorOut()
      throws InterruptedException, IOException {
    TlsFiles thief = ca.issueAndOpen("operator/ada");
    ManagedChannel stolen = connect(thief);
    for (int i = 0; i < ApiPort.CALLS_PER_CONNECTION / 2; i++) {
      var unfinished = OperatorServiceGrpc.getPauseMethod().toBuilder();
      var _ = start(stolen, unfinished.setType(MethodDescriptor.MethodType.BIDI_STREAMING).build());
      var _ = next(calls);
    }
    answer = call -> call.close(Status.ABORTED, new Metadata());
    assertThat(pause(stolen)).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    manager.revoked().add(TestCa.id(thief));

    ManagedChannel successor = connect(ca.issueAndOpen("operator/ada"));
    assertThat(pause(successor)).as("the service's own answer").isEqualTo(Status.Code.ABORTED);
  }

  private static Status.Code pause(ManagedChannel channel) {
    var call = start(channel, OperatorServiceGrpc.getPauseMethod());
    call.client.sendMessage(PauseRequest.getDefaultInstance());
    call.client.halfClose();
    return call.end.join().getCode();
  }

  @Test
  void theLargeRequestsOfARevokedCertificateDoNotKeepItsSuccessorOut()
      throws InterruptedException, IOException {
    var large = PoolerReport.newBuilder().setCluster("x".repeat(CallLimit.MAX_REQUEST_BYTES / 5));
    TlsFiles thief = ca.issueAndOpen("client/pooler");
    ManagedChannel stolen = connect(thief);
    for (int i = 0; i < 4; i++) {
      start(stolen, PoolerServiceGrpc.getFollowMethod()).client.sendMessage(large.build());
      assertThat(next(served)).isInstanceOf(PoolerReport.class);
    }
    start(stolen, PoolerServiceGrpc.getFollowMethod()).client.sendMessage(large.build());
    assertThat(next(served)).as("over the limit").isEqualTo("cancelled");
    manager.revoked().add(TestCa.id(thief));

    ManagedChannel successor = connect(ca.issueAndOpen("client/pooler"));
    start(successor, PoolerServiceGrpc.getFollowMethod()).client.sendMessage(large.build());
    assertThat(next(served)).isInstanceOf(PoolerReport.class);
  }

  @Test
  void aRequestThatWasHeldBackIsNotServedAfterTheRevocation()
      throws InterruptedException, IOException {
    TlsFiles thief = ca.issueAndOpen("operator/ada");
    var call =
        start(
            connect(thief),
            OperatorServiceGrpc.getPauseMethod().toBuilder()
                .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                .build());
    call.client.sendMessage(PauseRequest.getDefaultInstance());
    var _ = next(calls); // gRPC keeps a single request until the caller half-closes
    manager.revoked().add(TestCa.id(thief));
    call.client.halfClose();
    assertEndsAsRevoked(call);
  }

  @Test
  void anOpenStreamEndsWithTheNextMessageInEitherDirection()
      throws InterruptedException, IOException {
    for (boolean callerSends : List.of(true, false)) {
      TlsFiles thief = ca.issueAndOpen("client/app");
      var call = start(connect(thief), PoolerServiceGrpc.getFollowMethod());
      call.client.sendMessage(PoolerReport.getDefaultInstance());
      assertThat(next(served)).isInstanceOf(PoolerReport.class);
      ServerCall<?, Message> serving = next(calls);
      manager.revoked().add(TestCa.id(thief));
      if (callerSends) {
        call.client.sendMessage(PoolerReport.getDefaultInstance());
      } else {
        serving.sendHeaders(new Metadata());
        serving.sendMessage(PoolerInstruction.getDefaultInstance());
      }
      assertEndsAsRevoked(call);
    }
  }

  private void assertEndsAsRevoked(Started<?> call) throws InterruptedException {
    assertThat(next(served)).isEqualTo("cancelled");
    assertThat(call.end.join().getDescription()).contains("is revoked");
  }

  private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(queue.poll(30, TimeUnit.SECONDS));
  }

  private static ConfigurationSetting setting(String key, String value) {
    return ConfigurationSetting.newBuilder().setKey(key).addValues(value).build();
  }

  private String configuration(String certificate) throws IOException {
    return OperatorServiceGrpc.newBlockingStub(connect(ca.issueAndOpen(certificate)))
        .getConfiguration(GetConfigurationRequest.newBuilder().setCluster("orders").build())
        .toString();
  }

  private void answerWith(List<Message> messages) {
    answer =
        call -> {
          call.sendHeaders(new Metadata());
          messages.forEach(call::sendMessage);
          call.close(Status.OK, new Metadata());
        };
  }

  /** Sends a request to each of Primacy's rpcs, and returns those that it has reached. */
  private List<String> allowed(ManagedChannel channel, String cluster, boolean dryRun) {
    answer = call -> call.close(Status.ABORTED, new Metadata());
    return CallerCheckTest.SERVICES.stream()
        .flatMap(service -> service.bindService().getServiceDescriptor().getMethods().stream())
        .filter(method -> method.getFullMethodName().startsWith("primacy."))
        .filter(method -> reaches(channel, method, cluster, dryRun))
        .map(method -> String.valueOf(method.getBareMethodName()))
        .toList();
  }

  @SuppressWarnings("unchecked") // a message of the method's type
  private <Q> boolean reaches(
      ManagedChannel channel, MethodDescriptor<Q, ?> method, String cluster, boolean dryRun) {
    Message.Builder request =
        ((Message) method.parseRequest(InputStream.nullInputStream())).toBuilder();
    for (FieldDescriptor field : request.getDescriptorForType().getFields()) {
      switch (field.getName()) {
        case "cluster" -> request.setField(field, cluster);
        case "dry_run" -> request.setField(field, dryRun);
        default -> {}
      }
    }
    Started<Q> call = start(channel, method);
    call.client.sendMessage((Q) request.build());
    call.client.halfClose();
    Status end = call.end.join();
    assertThat(end.getCode()).isIn(Status.Code.ABORTED, Status.Code.PERMISSION_DENIED);
    return end.getCode() == Status.Code.ABORTED;
  }

  private record Started<Q>(ClientCall<Q, ?> client, CompletableFuture<Status> end) {}

  private static <Q, A> Started<Q> start(ManagedChannel channel, MethodDescriptor<Q, A> method) {
    ClientCall<Q, A> call =
        channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES));
    CompletableFuture<Status> end = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    return new Started<>(call, end);
  }

  private ManagedChannel connect(TlsFiles certificate) {
    channels.add(
        NettyChannelBuilder.forAddress(
                "127.0.0.1",
                server.port(),
                ConnectionSecurity.createChannelCredentials(Optional.of(certificate)))
            .build());
    return channels.getLast();
  }

  private BindableService recording(BindableService service) {
    var descriptor = service.bindService().getServiceDescriptor();
    ServerServiceDefinition.Builder bound = ServerServiceDefinition.builder(descriptor);
    descriptor.getMethods().forEach(method -> record(bound, method));
    return bound::build;
  }

  @SuppressWarnings("unchecked") // every answer is a message
  private <Q, A> void record(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
    service.addMethod(
        method,
        (call, _) -> {
          calls.add((ServerCall<?, Message>) call);
          call.request(2);
          return new ServerCall.Listener<>() {
            @Override
            public void onMessage(Q request) {
              served.add(request);
            }

            @Override
            public void onHalfClose() {
              served.add("half-closed");
              answer.accept((ServerCall<?, Message>) call);
            }

            @Override
            public void onCancel() {
              served.add("cancelled");
            }
          };
        });
  }
}
