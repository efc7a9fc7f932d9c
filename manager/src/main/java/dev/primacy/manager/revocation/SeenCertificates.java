package dev.primacy.manager.revocation;

import dev.primacy.api.v1.SeenCertificate;
import dev.primacy.os.WallClock;
import dev.primacy.ports.CallerIdentity;
import dev.primacy.tls.CertificateId;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Remembers the certificates that have called this manager since its start. Readers and
 * applications leave no trace in the history, so an operator finds their serial numbers here.
 */
public final class SeenCertificates {

  private static final int MAX_CERTIFICATES = 10_000;

  // Ordered by the time of the last call; the most recent caller is last.
  private final LinkedHashMap<CertificateId, SeenCertificate> seen = new LinkedHashMap<>();

  public synchronized void add(CallerIdentity caller, String host) {
    seen.putLast(
        caller.certificate(),
        SeenCertificate.newBuilder()
            .setCertificate(caller.certificate().toString())
            .setLimits(caller.limits().toString())
            .setAtMillis(WallClock.millis())
            .setHost(host)
            .build());
    if (seen.size() > MAX_CERTIFICATES) {
      seen.pollFirstEntry();
    }
  }

  synchronized boolean contains(CertificateId certificate) {
    return seen.containsKey(certificate);
  }

  List<SeenCertificate> all() {
    return copy().stream().sorted(Comparator.comparing(SeenCertificate::getCertificate)).toList();
  }

  private synchronized List<SeenCertificate> copy() {
    return List.copyOf(seen.values());
  }
}
