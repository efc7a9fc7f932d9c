package dev.primacy.consensus.leadership;

import dev.primacy.consensus.Member;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/** The result of trying to connect to a member's Raft port. */
public enum PortProbeResult {
  /** Accepted: the process exists. It may hang, since the kernel accepts connections for it. */
  OPEN,
  /** Refused: the host is up, but no process listens. */
  CLOSED,
  /** Any other result, such as a host, network or name that does not answer. It proves nothing. */
  SILENT;

  private static final int MILLIS = 200;

  public static PortProbeResult of(Member member) {
    return probe(member, MILLIS);
  }

  /** Whether the port accepts a connection within this time. */
  public static boolean isOpen(Member member, Duration limit) {
    return probe(member, Math.toIntExact(limit.toMillis())) == OPEN;
  }

  private static PortProbeResult probe(Member member, int millis) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(member.host(), member.port()), millis);
      return OPEN;
    } catch (ConnectException e) {
      // Within a short timeout, the operating system reports this error only for a refusal.
      return CLOSED;
    } catch (IOException e) {
      return SILENT;
    }
  }
}
