package dev.primacy.monitor.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.speed.PeerProbeResult.State;
import dev.primacy.monitor.ConnectionProbe;
import dev.primacy.postgres.session.PrimacyDatabase;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import org.postgresql.ssl.NonValidatingFactory;

/**
 * Tests whether a new connection and large packets get through to a PostgreSQL server, and back.
 *
 * <p>Its startup message has a protocol option with a long name, which the server repeats in
 * NegotiateProtocolVersion (PostgreSQL's manual, "Message Flow"). It asks for a login that {@code
 * pg_hba.conf} admits, and leaves when the server wants the password. So the server logs no error,
 * and no secret is sent.
 */
public final class LargePacketProbe {

  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  // This is longer than the probed server's own agent waits, so that the agent there recognizes a
  // connection storm first.
  private static final Duration POSTMASTER_TIMEOUT = Duration.ofSeconds(5);
  private static final int SSL_REQUEST = 80877103;
  private static final int PROTOCOL_3_0 = 3 << 16;
  // It fills a jumbo frame. PostgreSQL accepts a startup message of 10,000 bytes.
  private static final String LONG_OPTION = "_pq_.primacy_" + "x".repeat(9000);

  private LargePacketProbe() {}

  /**
   * Probes an IP address. The result is empty if it says nothing about the network, as when the
   * server is slow.
   */
  public static Optional<State> probe(Address address, String user) {
    boolean hasAnswered = false;
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(
          new InetSocketAddress(address.host(), address.port()), (int) TIMEOUT.toMillis());
      socket.setSoTimeout((int) POSTMASTER_TIMEOUT.toMillis());
      socket.setTcpNoDelay(true);
      socket.getOutputStream().write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
      int answer = socket.getInputStream().read();
      if (answer < 0) {
        return Optional.of(State.NO_CONNECTION);
      }
      hasAnswered = true;
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      try (Socket session = answer == 'S' ? encrypt(socket, address) : socket) {
        exchangeLongMessages(session, user);
      }
      return Optional.of(State.REACHED);
    } catch (SocketTimeoutException e) {
      return hasAnswered ? compareWithShortMessage(address) : Optional.of(State.NO_CONNECTION);
    } catch (IOException e) {
      // If the server has answered and then fails, for example to fork, the network is not at
      // fault.
      return hasAnswered ? Optional.empty() : Optional.of(State.NO_CONNECTION);
    }
  }

  private static Socket encrypt(Socket socket, Address address) throws IOException {
    try {
      return new NonValidatingFactory("")
          .createSocket(socket, address.host(), address.port(), true);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has TLS", e);
    }
  }

  private static void exchangeLongMessages(Socket session, String user) throws IOException {
    byte[] parameters =
        String.join("\0", "user", user, "database", PrimacyDatabase.NAME, LONG_OPTION, "", "", "")
            .getBytes(UTF_8);
    int length = 2 * Integer.BYTES + parameters.length;
    session
        .getOutputStream()
        .write(
            ByteBuffer.allocate(length)
                .putInt(length)
                .putInt(PROTOCOL_3_0)
                .put(parameters)
                .array());
    DataInputStream in = new DataInputStream(session.getInputStream());
    int type = in.readByte();
    try {
      skipBody(in);
      if (type == 'v') {
        // If the next message were left unread, the server would log a connection reset.
        in.skipNBytes(1);
        skipBody(in);
      }
    } catch (SocketTimeoutException e) {
      // The answer's first large packet has arrived. The server sends the rest only after it has
      // read its catalogs, which any user can delay with a lock.
    }
    session.shutdownOutput();
  }

  private static void skipBody(DataInputStream in) throws IOException {
    in.skipNBytes(Math.clamp(in.readInt() - Integer.BYTES, 0, 2 * LONG_OPTION.length()));
  }

  private static Optional<State> compareWithShortMessage(Address address) {
    return ConnectionProbe.DEFAULT
        .probe(address)
        .filter(Answer::isFromServer)
        .map(_ -> State.LARGE_PACKETS_LOST);
  }
}
