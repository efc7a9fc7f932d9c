package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.TcpLimits;
import dev.primacy.os.linux.Sockets.TcpConnection;
import dev.primacy.os.linux.Sockets.Unanswered;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Tells dead TCP connections from those that only wait. The server's kernel answers for a slow
 * query, so only a connection with unanswered packets can be dead. And a host that stalls answers
 * nobody, so a packet must have stayed unanswered although a new connection worked before it, or
 * the silence must have outlasted any stall that a client should sit out.
 *
 * <p>Times are nanoseconds of a monotonic clock.
 */
final class SilentConnections {

  private static final Duration TIMEOUT = Duration.ofSeconds(TcpLimits.SHORT.timeoutSeconds());

  private static final Duration UNPROVEN_TIMEOUT =
      Duration.ofSeconds(TcpLimits.LONG.timeoutSeconds());

  // The adapter looks once a second, so it sees a lost packet up to this much later.
  private static final Duration NOTICE_DELAY = Duration.ofSeconds(1);

  /**
   * @param packets how many are unanswered
   * @param excused how many were unanswered when a new connection was first seen to work
   */
  private record Silence(long since, long noticedAt, int packets, OptionalInt excused) {

    boolean isProven() {
      return excused.isPresent() && packets > excused.getAsInt();
    }
  }

  private Map<TcpConnection, Silence> silences = Map.of();
  private long now;

  /**
   * Takes in one look at the connections.
   *
   * @param unanswered the connections that have unanswered packets
   * @param reachedAt for each server, when the last new connection that worked was begun
   */
  void update(
      Map<TcpConnection, Unanswered> unanswered, Map<InetSocketAddress, Long> reachedAt, long at) {
    now = at;
    Map<TcpConnection, Silence> next = new HashMap<>();
    unanswered.forEach((connection, packets) -> {
      int count = packets.retransmissions() + packets.probes();
      Silence last = silences.get(connection);
      // A lower count means that an answer came in between.
      Silence silence =
          last == null || count < last.packets()
              ? new Silence(now - estimate(packets).toNanos(), now, count, OptionalInt.empty())
              : last;
      Long reached = reachedAt.get(connection.peer());
      boolean isReached = reached != null && reached - silence.noticedAt() >= 0;
      OptionalInt excused =
          silence.excused().isEmpty() && isReached ? OptionalInt.of(count) : silence.excused();
      next.put(connection, new Silence(silence.since(), silence.noticedAt(), count, excused));
    });
    silences = next;
  }

  private static Duration estimate(Unanswered packets) {
    TcpLimits keepalives = TcpLimits.WATCHED;
    return packets.probes() == 0
        ? NOTICE_DELAY
        : Duration.ofSeconds(
            keepalives.idleSeconds() + keepalives.intervalSeconds() * (packets.probes() - 1L));
  }

  /** Returns for how long a connection has been silent, if it is dead. */
  Optional<Duration> findIfDead(TcpConnection connection) {
    return Optional.ofNullable(silences.get(connection))
        .filter(silence ->
            measure(silence).compareTo(silence.isProven() ? TIMEOUT : UNPROVEN_TIMEOUT) >= 0)
        .map(this::measure);
  }

  /** Returns the servers of the silent connections for which no new connection has worked yet. */
  List<InetSocketAddress> listUnreached(boolean onlyOverdue) {
    return silences.entrySet().stream()
        .filter(each -> each.getValue().excused().isEmpty())
        .filter(each -> !onlyOverdue || isOverdue(each.getValue()))
        .map(each -> each.getKey().peer())
        .distinct()
        .toList();
  }

  private boolean isOverdue(Silence silence) {
    return measure(silence).compareTo(TIMEOUT) >= 0;
  }

  private Duration measure(Silence silence) {
    return Duration.ofNanos(now - silence.since());
  }
}
