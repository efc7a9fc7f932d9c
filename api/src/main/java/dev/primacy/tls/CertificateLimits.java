package dev.primacy.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Limits a certificate to less than its role allows.
 *
 * <p>The limits stand before the role in the certificate's URI name: {@code
 * spiffe://DOMAIN/primacy/read-only/clusters/orders.wages/operator/alice}. So a program that knows
 * no limits finds no role, and refuses the certificate.
 *
 * @param clusters the only clusters that it reaches, ordered by name; empty for all
 */
public record CertificateLimits(List<String> clusters, boolean isReadOnly) {

  private static final Pattern CLUSTER = Pattern.compile("[a-z0-9][a-z0-9-]*");

  public static final CertificateLimits NONE = new CertificateLimits(List.of(), false);

  public CertificateLimits {
    clusters = clusters.stream().distinct().sorted().toList();
  }

  /** Reads the limits of a certificate. An agent's is always limited to its own cluster. */
  public static CertificateLimits of(X509Certificate certificate) throws CertificateException {
    CertificateHolder holder = CertificateHolder.of(certificate);
    if (holder.role() == CertificateRole.AGENT) {
      return new CertificateLimits(List.of(holder.name().split("/", 2)[0]), false);
    }
    Matcher uri = CertificateHolder.matchUri(certificate);
    String names = uri.group("clusters");
    List<String> clusters = names == null ? List.of() : List.of(names.split("\\.", -1));
    if (!clusters.stream().allMatch(CLUSTER.asMatchPredicate())) {
      throw new CertificateException("is limited to '" + names + "', which is no list of clusters");
    }
    return new CertificateLimits(clusters, uri.group("readOnly") != null);
  }

  public boolean allowsAllClusters() {
    return clusters.isEmpty();
  }

  public boolean allowsCluster(String cluster) {
    return allowsAllClusters() || clusters.contains(cluster);
  }

  /** The part of the URI name that stands before the role. */
  String formatUriPart() {
    return (isReadOnly ? "read-only/" : "")
        + (allowsAllClusters() ? "" : "clusters/" + String.join(".", clusters) + "/");
  }

  /** Returns, for example, "the clusters orders, wages". */
  public String describeClusters() {
    return allowsAllClusters()
        ? "all clusters"
        : (clusters.size() == 1 ? "the cluster " : "the clusters ") + String.join(", ", clusters);
  }

  @Override
  public String toString() {
    return describeClusters() + (isReadOnly ? ", read-only" : "");
  }
}
