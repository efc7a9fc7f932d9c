package dev.primacy.agent.server.tls;

import dev.primacy.core.id.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.postgresql.ssl.NonValidatingFactory;

/** Asks a PostgreSQL server for its certificate. It sends no password, and trusts nothing. */
final class ServerHandshake {
  private static final int SSL_REQUEST = 80877103;
  private static final int LIMIT_MILLIS = 3000;

  private ServerHandshake() {}

  /**
   * Returns the certificate and its issuers; none if the server has no TLS.
   *
   * @throws IOException if the server does not answer
   */
  static List<X509Certificate> fetchCertificateChain(Address server) throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(server.host(), server.port()), LIMIT_MILLIS);
      socket.setSoTimeout(LIMIT_MILLIS);
      socket.getOutputStream().write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
      return switch (socket.getInputStream().read()) {
        case 'S' -> shakeHands(socket, server);
        case 'N' -> List.of();
        default -> throw new IOException("the connection was closed");
      };
    }
  }

  private static List<X509Certificate> shakeHands(Socket socket, Address server)
      throws IOException {
    try (SSLSocket secured =
        (SSLSocket)
            new NonValidatingFactory("").createSocket(socket, server.host(), server.port(), true)) {
      secured.startHandshake();
      List<X509Certificate> chain =
          Stream.of(secured.getSession().getPeerCertificates())
              .map(X509Certificate.class::cast)
              .toList();
      secured.shutdownOutput(); // otherwise the server logs a broken connection
      return chain;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has TLS", e);
    }
  }
}
