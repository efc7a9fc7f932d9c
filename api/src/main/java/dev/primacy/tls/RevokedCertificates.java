package dev.primacy.tls;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The certificates that this process refuses although a trusted CA has issued them. The list only
 * grows, and only managers have entries in it. Any thread may use it.
 */
public final class RevokedCertificates {

  private final Set<CertificateId> revoked = ConcurrentHashMap.newKeySet();

  /** Returns whether the certificate is new in the list. */
  public boolean add(CertificateId certificate) {
    return revoked.add(certificate);
  }

  public boolean contains(CertificateId certificate) {
    return revoked.contains(certificate);
  }

  public List<CertificateId> all() {
    return revoked.stream().sorted(Comparator.comparing(CertificateId::toString)).toList();
  }

  /** What the holder of a revoked certificate reads. */
  public static String describeRefusal(CertificateId certificate) {
    return "the certificate %s of %s is revoked; get a new one, with the same --clusters and --read-only if it had them: primacy cert issue %2$s"
        .formatted(certificate.serial(), certificate.holder());
  }
}
