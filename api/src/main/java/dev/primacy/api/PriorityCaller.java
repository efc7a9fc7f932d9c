package dev.primacy.api;

import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolNames;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLException;

/**
 * Lets agents, managers, pooler adapters and commands pass a crowd of subscribers at a busy manager
 * (decision 0071). They offer one more ALPN name, which the manager reads before it spends a
 * handshake on them. That name grants no right, and is never selected.
 */
public final class PriorityCaller {

  private static final String ALPN_NAME = "primacy-priority";

  private PriorityCaller() {}

  /**
   * Like {@link ConnectionSecurity#createChannelCredentials}, but only for gRPC's shaded Netty.
   * Channels that share the result also resume each other's TLS sessions, with the certificate of
   * back then.
   */
  public static ChannelCredentials createChannelCredentials(Optional<TlsFiles> tls) {
    if (tls.isEmpty()) {
      return InsecureChannelCredentials.create();
    }
    try {
      return NettySslContextChannelCredentials.create(
          GrpcSslContexts.forClient()
              .keyManager(tls.get().createKeyManager())
              .trustManager(tls.get().createTrustManager(Set.of(CertificateRole.MANAGER)))
              .applicationProtocolConfig(
                  new ApplicationProtocolConfig(
                      Protocol.ALPN,
                      SelectorFailureBehavior.NO_ADVERTISE,
                      SelectedListenerFailureBehavior.ACCEPT,
                      ApplicationProtocolNames.HTTP_2,
                      ALPN_NAME))
              .build());
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether these first bytes of a connection come from such a caller. */
  public static boolean isNamedIn(byte[] clientHello) {
    return new String(clientHello, StandardCharsets.ISO_8859_1).contains(ALPN_NAME);
  }
}
