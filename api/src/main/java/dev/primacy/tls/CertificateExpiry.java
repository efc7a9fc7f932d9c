package dev.primacy.tls;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Says when the end of a certificate becomes a problem. */
public final class CertificateExpiry {

  private static final Duration MAX_WARNING_TIME = Duration.ofDays(30);

  private CertificateExpiry() {}

  public static boolean isRenewalOverdue(X509Certificate certificate, Instant now) {
    return now.isAfter(computeRenewalDeadline(certificate));
  }

  /** Returns the earliest time at which the renewal of a certificate in the chain is overdue. */
  public static Instant computeRenewalDeadline(List<X509Certificate> chain) {
    return chain.stream()
        .map(CertificateExpiry::computeRenewalDeadline)
        .min(Instant::compareTo)
        .orElseThrow();
  }

  /** Tools renew a short-lived certificate when a third of its time is left. That is not late. */
  private static Instant computeRenewalDeadline(X509Certificate certificate) {
    Instant end = certificate.getNotAfter().toInstant();
    Duration quarter = Duration.between(certificate.getNotBefore().toInstant(), end).dividedBy(4);
    return end.minus(quarter.compareTo(MAX_WARNING_TIME) < 0 ? quarter : MAX_WARNING_TIME);
  }
}
