package dev.primacy.monitor;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Checks whether a PostgreSQL server answers a new connection, within short time limits. The probe
 * never logs in: a server that asks for a password, or refuses the session, is alive. But one that
 * shuts down or starts counts like a closed port.
 *
 * <p>It does not use the JDBC driver. The driver connects a second time after SQLSTATE 28000 (no
 * line in {@code pg_hba.conf}), and reports an error of its own if the server asks for Kerberos.
 *
 * @param connect the limit for making the connection
 * @param total the limit for the server's first answer, from the beginning
 */
public record ConnectionProbe(Duration connect, Duration total) {

  public static final ConnectionProbe DEFAULT =
      new ConnectionProbe(Duration.ofMillis(500), Duration.ofMillis(800));

  // The socket has its own limits, but looking up a name has none.
  private static final Duration NAME_LOOKUP_TIMEOUT = Duration.ofMillis(200);

  // If this process is so late itself, the silence of the server proves nothing.
  private static final Duration OWN_STALL_THRESHOLD = Duration.ofMillis(100);

  private static final int PROTOCOL_3_0 = 3 << 16;

  // No such role exists. The name tells the reader of a server's log who connected.
  private static final String PARAMETERS =
      "user\0primacy_probe\0database\0postgres\0application_name\0primacy-probe\0\0";

  /**
   * Returns the probe for a cluster with this failover delay. The time limits grow to at most twice
   * the default, because the next result must arrive while the last result is still valid.
   */
  public static ConnectionProbe forDelay(Duration delay) {
    long usual = DEFAULT.total.toMillis();
    long millis = Math.clamp(delay.toMillis() / 4, usual, 2 * usual);
    return new ConnectionProbe(
        DEFAULT.connect.plusMillis(millis - usual), Duration.ofMillis(millis));
  }

  /** Probes {@code address}. The result is empty if it says nothing about the server. */
  public Optional<Answer> probe(Address address) {
    long began = System.nanoTime();
    Optional<Answer> answer = probeWithTimeout(address);
    boolean late = System.nanoTime() - began > total.plus(OWN_STALL_THRESHOLD).toNanos();
    return answer.filter(a -> !late || (a != Answer.TIMED_OUT && a != Answer.MUTE));
  }

  private Optional<Answer> probeWithTimeout(Address address) {
    FutureTask<Optional<Answer>> attempt = new FutureTask<>(() -> attempt(address));
    Thread.ofVirtual().name("probe-" + address).start(attempt);
    try {
      return attempt.get(total.plus(NAME_LOOKUP_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return Optional.of(Answer.TIMED_OUT);
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "a probe failed for a reason that says nothing about the server", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.of(Answer.TIMED_OUT);
    }
  }

  private Optional<Answer> attempt(Address address) {
    Deadline deadline = Deadline.after(total);
    try (Socket socket = new Socket()) {
      InetSocketAddress server = new InetSocketAddress(address.host(), address.port());
      socket.connect(server, toSocketTimeout(deadline.limitTo(connect)));
      return readFirstAnswer(socket, deadline);
    } catch (UnknownHostException e) {
      return Optional.empty();
    } catch (SocketTimeoutException | NoRouteToHostException e) {
      // Soon after a host has died, its neighbours report that there is no route to it.
      return Optional.of(Answer.TIMED_OUT);
    } catch (ConnectException e) {
      return Optional.of(Answer.REFUSED);
    } catch (IOException e) {
      return Optional.of(Answer.RESET);
    }
  }

  private static Optional<Answer> readFirstAnswer(Socket socket, Deadline deadline)
      throws IOException {
    socket.getOutputStream().write(buildStartupMessage());
    socket.setSoTimeout(toSocketTimeout(deadline));
    InputStream in = socket.getInputStream();
    try {
      int type = in.read();
      // If bytes were left unread, the server would log a connection reset.
      String rest = new String(in.readNBytes(in.available()), US_ASCII);
      return switch (type) {
        case 'R' -> Optional.of(Answer.ANSWERED); // a request to authenticate
        // An error, for example 53300 or 28000. With 57P03, the server lets nobody in.
        case 'E' -> Optional.of(rest.contains("\0C57P03\0") ? Answer.REFUSED : Answer.REJECTED);
        case -1 -> Optional.of(Answer.RESET);
        default -> Optional.empty(); // not PostgreSQL
      };
    } catch (SocketTimeoutException e) {
      return Optional.of(Answer.MUTE);
    }
  }

  private static byte[] buildStartupMessage() {
    byte[] parameters = PARAMETERS.getBytes(US_ASCII);
    int length = 2 * Integer.BYTES + parameters.length;
    return ByteBuffer.allocate(length).putInt(length).putInt(PROTOCOL_3_0).put(parameters).array();
  }

  /** At least 1: a socket takes 0 for no limit. */
  private static int toSocketTimeout(Deadline deadline) {
    return Math.max(1, Math.toIntExact(deadline.remaining().toMillis()));
  }
}
