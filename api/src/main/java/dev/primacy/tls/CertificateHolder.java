package dev.primacy.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The role and name of a certificate's holder. The certificate contains them as one URI name:
 * {@code spiffe://DOMAIN/primacy/ROLE/NAME}. The domain can be any, so that a company's own PKI can
 * issue such certificates. The name may also contain {@link CertificateLimits}.
 *
 * @param name the ID of a manager, {@code CLUSTER/NODE} of an agent, or any name of a person or an
 *     application
 */
public record CertificateHolder(CertificateRole role, String name) {

  private static final int URI_NAME = 6; // RFC 5280, GeneralName: uniformResourceIdentifier
  private static final Pattern NAME =
      Pattern.compile("[A-Za-z0-9._@-]{1,100}(/[A-Za-z0-9._@-]{1,100})?");
  private static final Pattern URI =
      Pattern.compile(
          "spiffe://(?<domain>[A-Za-z0-9._-]{1,255})/primacy/"
              + "(?<limits>(?<readOnly>read-only/)?(clusters/(?<clusters>[^/]+)/)?)"
              + "(?<role>[a-z]{1,20})/(?<name>"
              + NAME.pattern()
              + ")");

  public CertificateHolder {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "'" + name + "' is not a name: use letters, digits and . _ @ -");
    }
  }

  /** The URI name of this holder in a certificate. */
  public String toUri(String domain) {
    return toUri(domain, CertificateLimits.NONE);
  }

  public String toUri(String domain, CertificateLimits limits) {
    return "spiffe://" + domain + "/primacy/" + limits.formatUriPart() + role.label() + "/" + name;
  }

  /** The name of the file that contains this holder's certificate and private key. */
  public String fileName() {
    return role.label() + "-" + name.replace('/', '.') + ".pem";
  }

  /**
   * Reads the holder in a certificate.
   *
   * @throws CertificateException if it contains none, or several
   */
  public static CertificateHolder of(X509Certificate certificate) throws CertificateException {
    Matcher uri = matchUri(certificate);
    CertificateRole role = CertificateRole.of(uri.group("role")).orElseThrow();
    if (!role.canBeLimited() && !uri.group("limits").isEmpty()) {
      throw new CertificateException(
          "has limits (--clusters, --read-only), which only operators and clients can have");
    }
    // Otherwise a limit that is written after the role would be accepted as a part of the name.
    if (role != CertificateRole.AGENT && uri.group("name").contains("/")) {
      throw new CertificateException(
          "has a slash in its name; in the certificate's URI, limits (--clusters, --read-only) must come before the role");
    }
    return new CertificateHolder(role, uri.group("name"));
  }

  /** Reads the domain in a certificate. Only processes of one domain accept each other. */
  static String readDomain(X509Certificate certificate) throws CertificateException {
    return matchUri(certificate).group("domain");
  }

  static Matcher matchUri(X509Certificate certificate) throws CertificateException {
    List<Matcher> found = new ArrayList<>();
    Collection<List<?>> names = certificate.getSubjectAlternativeNames();
    for (List<?> name : names == null ? List.<List<?>>of() : names) {
      Matcher uri = URI.matcher(String.valueOf(name.get(1)));
      if (Integer.valueOf(URI_NAME).equals(name.get(0))
          && uri.matches()
          && CertificateRole.of(uri.group("role")).isPresent()) {
        found.add(uri);
      }
    }
    if (found.size() != 1) {
      throw new CertificateException(
          "needs exactly one URI name spiffe://DOMAIN/primacy/ROLE/NAME, and has " + found.size());
    }
    return found.get(0);
  }

  @Override
  public String toString() {
    return role.label() + " " + name;
  }
}
