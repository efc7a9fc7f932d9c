package dev.primacy.cli.output;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.StatusResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** What {@code status} and {@code check} say about the certificates of managers and agents. */
final class CertificatesText {

  private static final Duration SOON = Duration.ofDays(30);

  private CertificatesText() {}

  /** Names the certificate that expires first; empty without TLS, or if there are problems. */
  static Optional<String> summary(StatusResponse status) {
    return status.getCertificatesList().stream()
        .min(Comparator.comparingLong(CertificateStatus::getRemainingSeconds))
        .filter(first -> !endsSoon(first))
        .map(first ->
            "certificates: the first one expires in %d days (%s)"
                .formatted(days(first), first.getHolder()));
  }

  static List<String> problems(StatusResponse status) {
    return status.getCertificatesList().stream()
        .filter(CertificatesText::endsSoon)
        .map(CertificatesText::problem)
        .toList();
  }

  private static String problem(CertificateStatus certificate) {
    String when =
        certificate.getRemainingSeconds() < 0
            ? "expired %d days ago".formatted(-days(certificate))
            : "expires in %d days".formatted(days(certificate));
    return ("the certificate of %1$s %2$s; 30 days after its end, failovers may stop working."
            + " Replace its file by a new one: primacy cert issue %1$s")
        .formatted(certificate.getHolder(), when);
  }

  private static boolean endsSoon(CertificateStatus certificate) {
    return certificate.getRemainingSeconds() < SOON.toSeconds();
  }

  private static long days(CertificateStatus certificate) {
    return Duration.ofSeconds(certificate.getRemainingSeconds()).toDays();
  }
}
