package dev.primacy.api;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * How soon a TCP connection notices a dead peer (docs/reference/connections.md). The kernel alone
 * would wait two hours on an idle connection, and 15 minutes on one that sends.
 *
 * <p>The peer's kernel answers keepalives, so they never end the connection of a busy process. But
 * {@code tcp_user_timeout} also ends one whose peer does not read. So a PostgreSQL server never
 * gets it: a standby in a slow {@code fsync} would lose its stream.
 *
 * @param idleSeconds the silence before the first keepalive
 * @param intervalSeconds the time between two keepalives
 * @param count how many of them may stay unanswered
 */
public record TcpLimits(int idleSeconds, int intervalSeconds, int count) {

  /** For connections that commits wait for. TCP needs up to 7 s to get over a stall of 4 s. */
  public static final TcpLimits SHORT = new TcpLimits(4, 2, 3);

  /**
   * For an application. It also gets over a stall of 4 s, and reaches the next host within 12 s
   * although it tries the lost one again first.
   */
  public static final TcpLimits APPLICATIONS = new TcpLimits(3, 2, 3);

  /** For connections whose end discards work, such as a transaction or a base backup. */
  public static final TcpLimits LONG = new TcpLimits(10, 5, 4);

  /**
   * For HAProxy's end of a client's connection. A client never hears that its session was ended
   * during an outage, and without keepalives of its own it then waits for hours. So this outlasts a
   * passing outage.
   */
  public static final TcpLimits TOWARDS_CLIENTS = new TcpLimits(10, 5, 22);

  /**
   * The playbooks' {@code net.ipv4.tcp_retries2}, which takes the place of {@link #TOWARDS_CLIENTS}
   * while the server sends. The last retransmission comes after 102 s, and the end after 205 s. It
   * spares a connection whose peer only reads slowly.
   */
  public static final int MAX_RETRANSMISSIONS = 9;

  /**
   * For PostgreSQL and PgBouncer. It lasts as long as {@link #TOWARDS_CLIENTS}, but the agent or
   * the adapter sees the unanswered keepalives early, and can end a connection that holds up
   * others.
   */
  public static final TcpLimits WATCHED = new TcpLimits(4, 2, 58);

  /**
   * The time limit of one attempt to connect. If a host comes back, a new attempt reaches it sooner
   * than the old attempt would with TCP's backoff.
   */
  public static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  /** The silence after which a gRPC client sends a ping. gRPC allows no less. */
  public static final int PING_INTERVAL_MILLIS = 10_000;

  /** With native sockets, gRPC also makes this the {@code TCP_USER_TIMEOUT}. */
  public static final int PING_TIMEOUT_MILLIS = 5_000;

  /**
   * The ping timeout between managers. It is shorter, because a failover waits for their probes.
   */
  public static final int PEER_PING_TIMEOUT_MILLIS = 3_000;

  /** Longer than the clients' interval, so that a manager rarely needs to ping. */
  public static final int LISTENER_PING_INTERVAL_MILLIS = 20_000;

  public static final int LISTENER_PING_TIMEOUT_MILLIS = 10_000;

  /** Returns the silence after which the connection ends. */
  public int timeoutSeconds() {
    return idleSeconds + intervalSeconds * count;
  }

  /**
   * Returns these limits for a connection string. {@code tcp_user_timeout} also limits an attempt
   * to connect, which matters because a WAL receiver ignores {@code connect_timeout}.
   */
  public Map<String, String> toLibpqOptions() {
    Map<String, String> options = new LinkedHashMap<>();
    options.put("keepalives_idle", Integer.toString(idleSeconds));
    options.put("keepalives_interval", Integer.toString(intervalSeconds));
    options.put("keepalives_count", Integer.toString(count));
    options.put("tcp_user_timeout", Integer.toString(timeoutSeconds() * 1000));
    return options;
  }

  /** Returns these limits as settings of a PostgreSQL server. */
  public Map<String, String> toServerSettings() {
    return Map.of(
        "tcp_keepalives_idle", Integer.toString(idleSeconds),
        "tcp_keepalives_interval", Integer.toString(intervalSeconds),
        "tcp_keepalives_count", Integer.toString(count));
  }
}
