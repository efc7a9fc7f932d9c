package dev.primacy.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.raft.v1.LeaderCheckRequest;
import dev.primacy.raft.v1.LeaderCheckResponse;
import dev.primacy.raft.v1.StateHashResponse;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.TlsServerCredentials;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RaftRevocationCheckTest {

  @Test
  void aRevokedManagerIsRefusedOnItsOpenConnection(@TempDir Path directory) throws IOException {
    TestCa ca = TestCa.create(directory);
    TlsFiles own = ca.issueAndOpen("manager/m1");
    TlsFiles stolen = ca.issueAndOpen("manager/m2");
    Server server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsServerCredentials.newBuilder()
                    .keyManager(own.createKeyManager())
                    .trustManager(own.createTrustManager(Set.of(CertificateRole.MANAGER)))
                    .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                    .build())
            .addService(
                MemberCheckService.createService(
                    _ -> LeaderCheckResponse.getDefaultInstance(),
                    _ -> StateHashResponse.getDefaultInstance()))
            .intercept(new RaftRevocationCheck(own.revoked()))
            .build()
            .start();
    ManagedChannel thief =
        NettyChannelBuilder.forAddress(
                "127.0.0.1",
                server.getPort(),
                RaftPortSecurity.createChannelCredentials(Optional.of(stolen)))
            .build();
    try {
      assertThat(call(thief)).isNotNull();
      own.revoked().add(TestCa.id(stolen));
      assertThatThrownBy(() -> call(thief)).hasMessageContaining("of manager m2 is revoked");
    } finally {
      thief.shutdownNow();
      server.shutdownNow();
    }
  }

  private static LeaderCheckResponse call(ManagedChannel channel) {
    return ClientCalls.blockingUnaryCall(
        channel,
        MemberCheckService.CHECK_LEADER,
        CallOptions.DEFAULT,
        LeaderCheckRequest.getDefaultInstance());
  }
}
