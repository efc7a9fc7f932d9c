package dev.primacy.api;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.TlsServerCredentials;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/** Secures gRPC connections to the managers by mutual TLS, if the process has a certificate. */
public final class ConnectionSecurity {

  private ConnectionSecurity() {}

  /** For a subscriber. It accepts only a manager at the other end. */
  public static ChannelCredentials createChannelCredentials(Optional<TlsFiles> tls) {
    return tls.<ChannelCredentials>map(own ->
            TlsChannelCredentials.newBuilder()
                .keyManager(own.createKeyManager())
                .trustManager(own.createTrustManager(Set.of(CertificateRole.MANAGER)))
                .build())
        .orElseGet(InsecureChannelCredentials::create);
  }

  /** For a manager. Every role may connect; what it may call is checked for each call. */
  public static ServerCredentials createServerCredentials(Optional<TlsFiles> tls) {
    return tls.<ServerCredentials>map(own ->
            TlsServerCredentials.newBuilder()
                .keyManager(own.createKeyManager())
                .trustManager(own.createTrustManager(EnumSet.allOf(CertificateRole.class)))
                .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                .build())
        .orElseGet(InsecureServerCredentials::create);
  }

  /** Returns how long the certificate of this process is still valid. */
  public static CertificateStatus readCertificateStatus(TlsFiles own) {
    return CertificateStatus.newBuilder()
        .setHolder(own.holder().toString())
        .setRemainingSeconds(own.remainingValidity().toSeconds())
        .setRenewalOverdue(own.isRenewalOverdue())
        .addAllSerials(own.serialNumbers())
        .build();
  }
}
