package dev.primacy.ports;

import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateLimits;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** What a caller's certificate says: which one it is, and what it is limited to. */
public record CallerIdentity(CertificateId certificate, CertificateLimits limits) {

  public static CallerIdentity of(@Nullable SSLSession session) throws CertificateException {
    if (session == null) {
      throw new CertificateException("the connection has no TLS");
    }
    try {
      X509Certificate shown = (X509Certificate) session.getPeerCertificates()[0];
      return new CallerIdentity(CertificateId.of(shown), CertificateLimits.of(shown));
    } catch (SSLPeerUnverifiedException e) {
      throw new CertificateException("the caller has shown no certificate", e);
    }
  }

  public CertificateHolder holder() {
    return certificate.holder();
  }
}
