package dev.primacy.ports;

import dev.primacy.tls.CertificateExpiry;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.TrustedRoots;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** What a caller's certificate says: which one it is, its limits, and when to renew it. */
public record CallerIdentity(
    CertificateId certificate, CertificateLimits limits, Instant expiry, Instant renewalDeadline) {

  public static CallerIdentity of(@Nullable SSLSession session) throws CertificateException {
    if (session == null) {
      throw new CertificateException("the connection has no TLS");
    }
    try {
      List<X509Certificate> chain =
          Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
      X509Certificate shown = chain.getFirst();
      return new CallerIdentity(
          CertificateId.of(shown),
          CertificateLimits.of(shown),
          TrustedRoots.findEarliestExpiry(chain),
          CertificateExpiry.computeRenewalDeadline(chain));
    } catch (SSLPeerUnverifiedException e) {
      throw new CertificateException("the caller has shown no certificate", e);
    }
  }

  public CertificateHolder holder() {
    return certificate.holder();
  }
}
