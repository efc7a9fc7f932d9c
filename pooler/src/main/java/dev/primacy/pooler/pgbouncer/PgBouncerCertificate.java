package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.FailureText;
import dev.primacy.os.WallClock;
import dev.primacy.pooler.BackgroundCheck;
import dev.primacy.pooler.PoolerHost;
import dev.primacy.tls.CertificateExpiry;
import dev.primacy.tls.PemFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Checks the certificate that PgBouncer shows to its clients, and the one in its file. PgBouncer
 * loads the file at a reload, so at the latest in the next change of primary.
 */
final class PgBouncerCertificate {

  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
  private static final int SSL_REQUEST = 80877103;
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final Set<Integer> HOST_NAMES = Set.of(2, 7); // RFC 5280: dNSName, iPAddress

  private Optional<X509Certificate> shown = Optional.empty();

  /** Returns why verifying clients fail, now or soon. It may block; see {@link BackgroundCheck}. */
  Optional<String> findProblem(Map<String, String> settings) {
    if (settings.getOrDefault("client_tls_sslmode", "disable").equals("disable")) {
      return Optional.empty();
    }
    Path file = Path.of(settings.getOrDefault("client_tls_cert_file", ""));
    try {
      // The adapter may have another working directory, or other mounts.
      Optional<X509Certificate> next =
          file.isAbsolute() && Files.exists(file)
              ? Optional.of(PemFile.read(file).parseCertificates().getFirst())
              : Optional.empty();
      // While PgBouncer presents the certificate that is in the file, no reload or restart can
      // change what it presents.
      if (next.isEmpty() || !next.equals(shown)) {
        readShownCertificate(settings);
      }
      return compare(file, next);
    } catch (IOException | GeneralSecurityException e) {
      return Optional.of("could not load its certificate (%s)".formatted(FailureText.describe(e)));
    }
  }

  private Optional<String> compare(Path file, Optional<X509Certificate> next)
      throws CertificateException {
    Optional<String> fault = next.isPresent() ? findFault(next.get()) : Optional.empty();
    if (fault.isPresent()) {
      return Optional.of("has a certificate in %s that %s".formatted(file, fault.get()));
    }
    if (shown.isEmpty()) {
      return Optional.empty();
    }
    if (next.isPresent() && !listHosts(next.get()).containsAll(listHosts(shown.get()))) {
      return Optional.of("would lose a host name with the new certificate in " + file);
    }
    return findFault(shown.get()).map(text -> "still shows a certificate that " + text);
  }

  private static Optional<String> findFault(X509Certificate certificate)
      throws CertificateException {
    List<String> usages = certificate.getExtendedKeyUsage();
    if (usages != null && !usages.contains(SERVER_AUTH)) {
      return Optional.of("is not valid for a server");
    }
    if (!CertificateExpiry.isRenewalOverdue(certificate, WallClock.now())) {
      return Optional.empty();
    }
    Duration left = Duration.between(WallClock.now(), certificate.getNotAfter().toInstant());
    return Optional.of(
        left.isNegative() ? "has expired" : "expires in %d days".formatted(left.toDays()));
  }

  private static List<String> listHosts(X509Certificate certificate) throws CertificateException {
    return Stream.ofNullable(certificate.getSubjectAlternativeNames())
        .flatMap(Collection::stream)
        .filter(name -> HOST_NAMES.contains((Integer) name.getFirst()))
        .map(name -> String.valueOf(name.get(1)))
        .toList();
  }

  private void readShownCertificate(Map<String, String> settings) throws GeneralSecurityException {
    shown = Optional.empty();
    Optional<InetAddress> host =
        Stream.of(settings.getOrDefault("listen_addr", "").split(",", -1))
            .flatMap(each -> PoolerHost.findOwnAddress(each.strip()).stream())
            .findFirst();
    if (host.isEmpty()) {
      return;
    }
    int port = Integer.parseInt(settings.getOrDefault("listen_port", "6432"));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new Recorder()}, null);
    try (Socket socket = new Socket()) {
      socket.setSoTimeout((int) HANDSHAKE_TIMEOUT.toMillis());
      socket.connect(new InetSocketAddress(host.get(), port), (int) HANDSHAKE_TIMEOUT.toMillis());
      socket.getOutputStream().write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
      if (socket.getInputStream().read() == 'S') {
        try (var tls =
            (SSLSocket) context.getSocketFactory().createSocket(socket, "", port, true)) {
          tls.startHandshake();
        }
      }
    } catch (IOException _) {
      // Another check reports a closed port. If the handshake fails because PgBouncer demands a
      // client certificate, PgBouncer has already presented its own certificate.
    }
  }

  /** Accepts any server, because nothing is sent to it. */
  private final class Recorder implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {
      shown = Optional.of(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("this is no server");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
