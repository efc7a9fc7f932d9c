package dev.primacy.manager.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.PriorityCaller;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests who gets through a manager's real port while its open streams need all its time. */
final class CrowdTest {

  private static final Duration SOON = Duration.ofSeconds(30);
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final String SERVED = "served";

  private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
  private volatile boolean areStreamsLate = true;
  private Optional<TlsFiles> certificate;
  private int port;

  @BeforeEach
  void serve(@TempDir Path files) throws IOException {
    TestCa ca = TestCa.create(files);
    certificate = Optional.of(ca.issueAndOpen("operator/alice"));
    Server server =
        ApiPort.createServerBuilder(
                new InetSocketAddress(HOST, 0),
                Optional.of(ca.issueAndOpen("manager/m1")),
                _ -> {},
                (_, _) -> {},
                () -> areStreamsLate)
            .addService(
                new TopologyServiceGrpc.TopologyServiceImplBase() {
                  @Override
                  public void get(
                      GetTopologyRequest request, StreamObserver<GetTopologyResponse> answer) {
                    answer.onNext(GetTopologyResponse.getDefaultInstance());
                    answer.onCompleted();
                  }
                })
            .build()
            .start();
    open.add(server::shutdownNow);
    port = server.getPort();
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : open.reversed()) {
      part.close();
    }
  }

  @Test
  void aSubscriberInACrowdIsRefusedWithAReason() {
    assertThat(callInCrowd(ConnectionSecurity.createChannelCredentials(certificate)))
        .startsWith("OVERLOADED: the manager gets more new connections than it can serve");
  }

  /** The released client has no BoringSSL. */
  @Test
  void aSubscriberWithJavasOwnTlsLearnsTheReasonToo() throws IOException {
    var context = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK).build();

    assertThat(callInCrowd(NettySslContextChannelCredentials.create(context)))
        .startsWith("OVERLOADED");
  }

  @Test
  void anOperatorOrAnAgentPassesTheCrowd() {
    assertThat(callInCrowd(PriorityCaller.createChannelCredentials(certificate))).isEqualTo(SERVED);
  }

  /** An older agent, or a script with its own gRPC client, cannot ask for priority. */
  @Test
  void withoutACrowdNobodyIsRefused() {
    assertThat(call(ConnectionSecurity.createChannelCredentials(certificate))).isEqualTo(SERVED);
  }

  @Test
  void aRefusedCertificateIsNotTakenForOverload(@TempDir Path other) throws IOException {
    areStreamsLate = false;
    var stranger = Optional.of(TestCa.create(other).issueAndOpen("client/app"));

    assertThat(call(ConnectionSecurity.createChannelCredentials(stranger)))
        .startsWith("UNAVAILABLE");
  }

  /** New callers come all the time, and each leaves only after the call. */
  private String callInCrowd(ChannelCredentials credentials) {
    CompletableFuture<String> answer =
        CompletableFuture.supplyAsync(() -> call(credentials), Thread.ofPlatform()::start);
    await()
        .atMost(SOON)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(200))
        .until(() -> {
          for (int i = 0; i < 50; i++) {
            open.add(new Socket(HOST, port));
          }
          return answer.isDone();
        });
    return answer.join();
  }

  private String call(ChannelCredentials credentials) {
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(HOST.getHostAddress(), port, credentials).build();
    open.add(channel::shutdownNow);
    try {
      var _ =
          TopologyServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(SOON.toSeconds(), TimeUnit.SECONDS)
              .get(GetTopologyRequest.getDefaultInstance());
      return SERVED;
    } catch (StatusRuntimeException e) {
      return Refusal.fromFailure(e)
          .map(refusal -> refusal.reason() + ": " + refusal.message())
          .orElse(e.getStatus().getCode().name());
    }
  }
}
