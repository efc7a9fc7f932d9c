package dev.primacy.agent.replication.copy;

import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.HostnameVerifier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Compares a host with the names in a certificate, by the rules of libpq. The JDBC driver's own
 * rules differ for IP addresses, so a clone could fail where streaming works.
 */
public final class ServerNames implements HostnameVerifier {
  private static final int DNS_NAME = 2; // RFC 5280, GeneralName
  private static final int IP_ADDRESS = 7;
  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|(?<!\\\\),)CN=([^,+]+)");

  @Override
  public boolean verify(String host, SSLSession session) {
    try {
      return matchesHost((X509Certificate) session.getPeerCertificates()[0], host);
    } catch (SSLPeerUnverifiedException | CertificateParsingException e) {
      return false;
    }
  }

  /** Whether libpq accepts the certificate for this host. */
  public static boolean matchesHost(X509Certificate certificate, String host)
      throws CertificateParsingException {
    Optional<InetAddress> ip = parseIpLiteral(host);
    List<String> names = new ArrayList<>(readAlternativeNames(certificate, DNS_NAME));
    List<String> addresses = readAlternativeNames(certificate, IP_ADDRESS);
    if ((ip.isPresent() ? addresses : names).isEmpty()) {
      COMMON_NAME
          .matcher(certificate.getSubjectX500Principal().getName())
          .results()
          .reduce((_, earlier) -> earlier)
          .ifPresent(name -> names.add(name.group(1)));
    }
    String wildcard = host.replaceFirst("^[^.]+\\.", "*.");
    return names.stream()
            .anyMatch(name -> name.equalsIgnoreCase(host) || name.equalsIgnoreCase(wildcard))
        || (ip.isPresent()
            && addresses.stream().map(ServerNames::parseIpLiteral).anyMatch(ip::equals));
  }

  private static List<String> readAlternativeNames(X509Certificate certificate, int kind)
      throws CertificateParsingException {
    return Stream.ofNullable(certificate.getSubjectAlternativeNames())
        .flatMap(Collection::stream)
        .filter(name -> name.getFirst().equals(kind))
        .map(name -> String.valueOf(name.get(1)))
        .toList();
  }

  private static Optional<InetAddress> parseIpLiteral(String host) {
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
