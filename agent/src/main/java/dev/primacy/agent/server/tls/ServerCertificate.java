package dev.primacy.agent.server.tls;

import dev.primacy.agent.replication.copy.ServerNames;
import dev.primacy.os.WallClock;
import dev.primacy.tls.CertificateExpiry;
import java.security.GeneralSecurityException;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * The certificate of a PostgreSQL server, as a node with these CAs sees it. Its date is judged
 * apart from the rest, because a date alone must not stop replication.
 *
 * @param chain the certificate and its issuers; empty if the server has no TLS
 */
record ServerCertificate(List<X509Certificate> chain, List<X509Certificate> roots) {
  static final String NO_TLS = "it offers no TLS";

  // With a shorter RSA key, PostgreSQL may not start.
  private static final int MIN_RSA_BITS = 2048;

  /** Says why this is not the server at {@code host}, whatever the date is. */
  Optional<String> findFault(String host) {
    if (chain.isEmpty()) {
      return Optional.of(NO_TLS);
    }
    if (hasWeakKey()) {
      return Optional.of("its RSA key has fewer than " + MIN_RSA_BITS + " bits");
    }
    if (buildTrustPath().isEmpty()) {
      return Optional.of(
          "its certificate is from a CA that this node does not trust (%s)"
              .formatted(chain.getLast().getIssuerX500Principal()));
    }
    try {
      validate();
      return ServerNames.matchesHost(chain.getFirst(), host)
          ? Optional.empty()
          : Optional.of("its certificate lacks the name " + host);
    } catch (GeneralSecurityException e) {
      return Optional.of(
          "its certificate is not valid for a server (%s)".formatted(e.getMessage()));
    }
  }

  boolean hasWeakKey() {
    return chain.getFirst().getPublicKey() instanceof RSAPublicKey key
        && key.getModulus().bitLength() < MIN_RSA_BITS;
  }

  @SuppressWarnings("JavaUtilDate") // the JDK takes no Instant here
  private void validate() throws GeneralSecurityException {
    List<X509Certificate> path = buildTrustPath();
    PKIXBuilderParameters parameters =
        new PKIXBuilderParameters(Set.of(new TrustAnchor(path.getLast(), null)), null);
    parameters.setRevocationEnabled(false);
    parameters.setDate(Date.from(validUntil()));
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(new CertPathTrustManagerParameters(parameters));
    ((X509TrustManager) factory.getTrustManagers()[0])
        .checkServerTrusted(path.toArray(X509Certificate[]::new), "UNKNOWN");
  }

  /** Returns the certificates up to a trusted, self-signed one, as OpenSSL needs it; or none. */
  private List<X509Certificate> buildTrustPath() {
    List<X509Certificate> path = new ArrayList<>();
    Optional<X509Certificate> next = chain.stream().findFirst();
    while (next.isPresent() && !path.contains(next.get())) {
      X509Certificate last = next.get();
      path.add(last);
      if (roots.contains(last)
          && last.getSubjectX500Principal().equals(last.getIssuerX500Principal())) {
        return List.copyOf(path);
      }
      next = findIssuer(last, roots).or(() -> findIssuer(last, chain));
    }
    return List.of();
  }

  private static Optional<X509Certificate> findIssuer(
      X509Certificate of, List<X509Certificate> among) {
    return among.stream()
        .filter(ca ->
            ca.getSubjectX500Principal().equals(of.getIssuerX500Principal()) && hasSigned(ca, of))
        .max(Comparator.comparing(ServerCertificate::expiryOf));
  }

  private static boolean hasSigned(X509Certificate ca, X509Certificate certificate) {
    try {
      certificate.verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Returns when the certificate or one of its CAs expires. Only for one without a fault. */
  Instant validUntil() {
    return Collections.min(buildTrustPath().stream().map(ServerCertificate::expiryOf).toList());
  }

  Instant validFrom() {
    return Collections.max(
        buildTrustPath().stream().map(c -> c.getNotBefore().toInstant()).toList());
  }

  private static Instant expiryOf(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  Optional<String> checkValidityDates() {
    Instant now = WallClock.now();
    if (now.isBefore(validFrom())) {
      return Optional.of("its certificate is not valid before " + validFrom());
    }
    return now.isBefore(validUntil())
        ? Optional.empty()
        : Optional.of("its certificate or its CA expired at " + validUntil());
  }

  boolean expiresSoon() {
    return buildTrustPath().stream()
        .anyMatch(one -> CertificateExpiry.isRenewalOverdue(one, WallClock.now()));
  }
}
