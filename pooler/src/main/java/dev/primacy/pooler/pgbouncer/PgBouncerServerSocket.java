package dev.primacy.pooler.pgbouncer;

import dev.primacy.core.id.Address;
import dev.primacy.tls.PemFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * Connects to PostgreSQL with PgBouncer's TLS settings. So the same line of pg_hba.conf applies,
 * and no server learns more from the adapter than it would from PgBouncer.
 */
final class PgBouncerServerSocket {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int SSL_REQUEST = 80877103;
  private static final Set<String> WITHOUT_TLS = Set.of("disable", "allow");

  private PgBouncerServerSocket() {}

  static Socket open(Address server, Map<String, String> settings) throws IOException {
    String mode = settings.getOrDefault("server_tls_sslmode", "prefer");
    Socket socket = new Socket();
    try {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.setTcpNoDelay(true);
      socket.connect(new InetSocketAddress(server.host(), server.port()), (int) TIMEOUT.toMillis());
      if (WITHOUT_TLS.contains(mode)) {
        return socket;
      }
      socket.getOutputStream().write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
      if (socket.getInputStream().read() == 'S') {
        return startTls(socket, server, mode, settings.getOrDefault("server_tls_ca_file", ""));
      } else if (mode.equals("prefer")) {
        return socket;
      }
      throw new IOException(server + " offers no TLS");
    } catch (IOException | GeneralSecurityException e) {
      socket.close();
      throw new IOException("cannot connect to " + server, e);
    }
  }

  private static Socket startTls(Socket socket, Address server, String mode, String caFile)
      throws IOException, GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        null,
        mode.startsWith("verify")
            ? loadAuthorities(caFile)
            : new TrustManager[] {new AnyServerTrust(_ -> {})},
        null);
    var tls =
        (SSLSocket)
            context.getSocketFactory().createSocket(socket, server.host(), server.port(), true);
    if (mode.equals("verify-full")) {
      SSLParameters parameters = tls.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      tls.setSSLParameters(parameters);
    }
    tls.startHandshake();
    return tls;
  }

  /** Without a file, these are the system's authorities. */
  private static TrustManager[] loadAuthorities(String file)
      throws IOException, GeneralSecurityException {
    KeyStore roots = null;
    if (!file.isEmpty()) {
      roots = KeyStore.getInstance(KeyStore.getDefaultType());
      roots.load(null, null);
      for (X509Certificate root : PemFile.read(Path.of(file)).parseCertificates()) {
        roots.setCertificateEntry(Integer.toString(roots.size()), root);
      }
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(roots);
    return factory.getTrustManagers();
  }
}
