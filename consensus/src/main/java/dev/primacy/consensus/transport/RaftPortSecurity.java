package dev.primacy.consensus.transport;

import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ChannelCredentials;
import org.apache.ratis.thirdparty.io.grpc.InsecureChannelCredentials;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.TlsChannelCredentials;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/**
 * Secures the Raft port by mutual TLS, for managers alone. Ratis itself would accept every
 * certificate of the CA, even for a change of the group.
 */
public final class RaftPortSecurity {

  private RaftPortSecurity() {}

  /** For the connections of Ratis, in both directions. */
  public static GrpcTlsConfig createTlsConfig(TlsFiles own) {
    return GrpcTlsConfig.newBuilder()
        .setName("raft")
        .setKeyManager(own.createKeyManager())
        .setTrustManager(own.createTrustManager(Set.of(CertificateRole.MANAGER)))
        .setMutualTls(true)
        // The native provider unpacks a library into /tmp, which some hosts mount with noexec.
        .setSslProvider(SslProvider.JDK)
        .build();
  }

  /**
   * For this process' own questions to another member. The module {@code api} has the same for the
   * managers' other port, but Ratis has its own copy of gRPC.
   */
  public static ChannelCredentials createChannelCredentials(Optional<TlsFiles> tls) {
    return tls.<ChannelCredentials>map(own ->
            TlsChannelCredentials.newBuilder()
                .keyManager(own.createKeyManager())
                .trustManager(own.createTrustManager(Set.of(CertificateRole.MANAGER)))
                .build())
        .orElseGet(InsecureChannelCredentials::create);
  }

  /**
   * Lets only Raft calls and the members' checks through to the Raft port. Ratis also offers calls
   * that change the configuration, transfer leadership and write, and it does not authenticate the
   * caller.
   *
   * <p>Separate ports on loopback would still serve every user of this host. A configured port 0
   * does not help either: Ratis then serves these calls on the Raft port. Primacy needs neither
   * service, because it holds the server object.
   */
  public static final class CallFilter implements ServerInterceptor {

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      String service = call.getMethodDescriptor().getServiceName();
      if (RaftServerProtocolServiceGrpc.SERVICE_NAME.equals(service)
          || MemberCheckService.SERVICE.equals(service)) {
        return next.startCall(call, headers);
      }
      call.close(
          Status.PERMISSION_DENIED.withDescription(service + " is not offered"), new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }
}
