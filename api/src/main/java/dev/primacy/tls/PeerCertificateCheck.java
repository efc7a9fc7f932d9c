package dev.primacy.tls;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Accepts a peer if a trusted CA has issued its certificate, and if the certificate has an allowed
 * role. Host names and addresses are not checked, so a host can change them.
 *
 * <p>An expired certificate must not prevent a failover. Therefore all but operators are accepted
 * for another {@link #EXPIRY_GRACE_PERIOD} after the end of their certificate, with a warning.
 */
final class PeerCertificateCheck extends X509ExtendedTrustManager {

  static final Duration EXPIRY_GRACE_PERIOD = Duration.ofDays(30);

  private final Set<CertificateRole> roles;
  private final Supplier<TrustedRoots> trust;
  private final RevokedCertificates revoked;
  private final Consumer<String> warnings;

  PeerCertificateCheck(
      Set<CertificateRole> roles,
      Supplier<TrustedRoots> trust,
      RevokedCertificates revoked,
      Consumer<String> warnings) {
    this.revoked = revoked;
    this.roles = Set.copyOf(roles);
    this.trust = trust;
    this.warnings = warnings;
  }

  private void check(X509Certificate[] certificates) throws CertificateException {
    List<X509Certificate> chain = List.of(certificates);
    String who = "a caller";
    try {
      CertificateHolder peer = CertificateHolder.of(chain.get(0));
      who = peer.toString();
      Instant end = TrustedRoots.findEarliestExpiry(chain);
      Instant now = Instant.now();
      boolean isLate =
          now.isAfter(end)
              && now.isBefore(end.plus(EXPIRY_GRACE_PERIOD))
              && peer.role() != CertificateRole.OPERATOR;
      trust.get().check(chain, isLate ? end : now);
      if (!roles.contains(peer.role())) {
        throw new CertificateException("has a role that may not connect here");
      }
      // Only a revoked manager is refused in the handshake. Other roles are refused at each call
      // instead, where the caller can read the reason.
      if (peer.role() == CertificateRole.MANAGER
          && revoked.contains(CertificateId.of(chain.get(0)))) {
        throw new CertificateException("is revoked");
      }
      if (isLate) {
        warnings.accept(
            "the certificate of %s has expired, and is accepted until %s; issue a new one"
                .formatted(peer, end.plus(EXPIRY_GRACE_PERIOD)));
      }
    } catch (CertificateException e) {
      warnings.accept("refused " + who + ": the certificate " + e.getMessage());
      throw e;
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, @Nullable Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain);
  }

  /**
   * Returns no issuers, because a peer has only one certificate to offer, and the roots may change.
   */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
