package dev.primacy.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Set;

/**
 * The CA certificates that this process trusts. It accepts certificates that one of these CAs has
 * issued, and only for its own domain.
 *
 * @param domain the domain in the URI name of this process' certificate
 */
public record TrustedRoots(Set<TrustAnchor> roots, String domain) {

  /**
   * Checks that a certificate and its issuers are valid at a time.
   *
   * @param chain the certificate, followed by its issuers
   */
  void check(List<X509Certificate> chain, Instant at) throws CertificateException {
    try {
      PKIXParameters parameters = new PKIXParameters(roots);
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(at));
      CertPathValidator.getInstance("PKIX")
          .validate(CertificateFactory.getInstance("X.509").generateCertPath(chain), parameters);
    } catch (GeneralSecurityException e) {
      throw new CertificateException("is not valid: " + e.getMessage(), e);
    }
    if (!CertificateHolder.readDomain(chain.get(0)).equals(domain)) {
      throw new CertificateException("belongs to another domain than " + domain);
    }
  }

  /** Returns when the first certificate of a chain expires. */
  public static Instant findEarliestExpiry(List<X509Certificate> chain) {
    return chain.stream()
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Instant::compareTo)
        .orElseThrow();
  }
}
