package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.CERTIFICATES_VALID;
import static dev.primacy.manager.diagnostics.DiagnosticCode.CERTIFICATE_EXPIRES;
import static dev.primacy.manager.diagnostics.DiagnosticCode.CLIENT_CERTIFICATE_EXPIRES;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.StatusResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds the certificates of managers, agents and connected clients that expire soon. */
public final class CertificateDiagnostics {

  private CertificateDiagnostics() {}

  /** Names the certificate that expires first, unless any is overdue for renewal. */
  static void addSummary(List<Diagnostic> found, StatusResponse status) {
    Set<String> shown =
        status.getClustersList().stream().map(ClusterStatus::getName).collect(Collectors.toSet());
    List<CertificateStatus> certificates =
        status.getCertificatesList().stream()
            .filter(each -> findCluster(each).map(shown::contains).orElse(true))
            .toList();
    if (certificates.stream().anyMatch(CertificateStatus::getRenewalOverdue)) {
      return;
    }
    certificates.stream()
        .min(Comparator.comparingLong(CertificateStatus::getRemainingSeconds))
        .map(first ->
            "certificates: the first one expires in %d days (%s)"
                .formatted(remainingDays(first), first.getHolder()))
        .ifPresent(line -> found.add(CERTIFICATES_VALID.create(line, "")));
  }

  /**
   * Returns the holder's cluster; empty for a manager, and for a client that follows all clusters.
   */
  public static Optional<String> findCluster(CertificateStatus certificate) {
    if (isClient(certificate)) {
      return Optional.of(certificate.getCluster()).filter(name -> !name.isEmpty());
    }
    return Optional.of(certificate.getHolder())
        .filter(holder -> !holder.startsWith("manager "))
        .map(holder -> holder.replaceFirst("^agent ", "").split("/", 2)[0]);
  }

  static void addTo(List<Diagnostic> found, List<CertificateStatus> certificates) {
    certificates.stream()
        .filter(CertificateStatus::getRenewalOverdue)
        .forEach(each -> found.add(explainExpiry(each)));
  }

  private static Diagnostic explainExpiry(CertificateStatus certificate) {
    String when =
        certificate.getRemainingSeconds() < 0
            ? "expired %d days ago".formatted(-remainingDays(certificate))
            : "expires in %d days".formatted(remainingDays(certificate));
    String remedy = "replace its file by a new one: primacy cert issue " + certificate.getHolder();
    if (isClient(certificate)) {
      // The holder's name keeps its role, because a node may have the same name as the client.
      return CLIENT_CERTIFICATE_EXPIRES.createFor(
          certificate.getHolder(),
          "the certificate of %s at %s %s; 30 days after it expires, that client may stop following the primary"
              .formatted(certificate.getHolder(), certificate.getHost(), when),
          remedy);
    }
    return CERTIFICATE_EXPIRES.createFor(
        certificate.getHolder().replaceFirst(".*[ /]", ""),
        "the certificate of %s %s; 30 days after it expires, failovers may stop working"
            .formatted(certificate.getHolder(), when),
        remedy);
  }

  private static boolean isClient(CertificateStatus certificate) {
    return certificate.getHolder().startsWith("client ");
  }

  private static long remainingDays(CertificateStatus certificate) {
    return Duration.ofSeconds(certificate.getRemainingSeconds()).toDays();
  }
}
