package dev.primacy.tls;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;

/** Says when the end of a certificate becomes a problem. */
public final class CertificateExpiry {

  public static final Duration WARNING_THRESHOLD = Duration.ofDays(30);

  private CertificateExpiry() {}

  /** Tools renew a short-lived certificate when a third of its time is left. That is not late. */
  public static boolean isRenewalOverdue(X509Certificate certificate, Instant now) {
    Instant end = certificate.getNotAfter().toInstant();
    Duration left = Duration.between(now, end);
    Duration whole = Duration.between(certificate.getNotBefore().toInstant(), end);
    return left.compareTo(WARNING_THRESHOLD) < 0 && left.compareTo(whole.dividedBy(4)) < 0;
  }
}
