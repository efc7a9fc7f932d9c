package dev.primacy.ports;

import dev.primacy.tls.WarningLimit;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Limits how many connections a port keeps open at once, in all and from one address. Each one
 * needs memory from before its first byte on, so a caller without a certificate could otherwise end
 * a manager.
 */
public final class ConnectionLimit {

  /** An application host may run many clients, and all tests run on one address. */
  public static final int MAX_PER_ADDRESS = 250;

  /**
   * From this number of open connections on, each address gets only a few, so that agents and
   * managers can still connect.
   */
  public static final int CROWDED = 1000;

  public static final int MAX_PER_ADDRESS_IF_CROWDED = 8;
  public static final int MAX_TOTAL = 1500;

  private final String port;
  private final WarningLimit log;
  private final Map<InetAddress, Integer> open = new HashMap<>();
  private int all;

  /**
   * @param port the name of the port for the log
   */
  public ConnectionLimit(String port, Consumer<String> log) {
    this.port = port;
    this.log = new WarningLimit(log);
  }

  /**
   * Counts a new connection, or refuses it: then the caller closes it at once. For each accepted
   * connection, the caller must call {@link #onClosed} when it has ended.
   */
  public synchronized boolean tryAccept(InetSocketAddress caller) {
    int same = open.getOrDefault(caller.getAddress(), 0);
    int limit = all < CROWDED ? MAX_PER_ADDRESS : MAX_PER_ADDRESS_IF_CROWDED;
    if (same >= limit || all >= MAX_TOTAL) {
      log.accept(
          "the %s port refuses connections from %s, because too many are open"
              .formatted(port, caller.getAddress().getHostAddress()));
      return false;
    }
    open.put(caller.getAddress(), same + 1);
    all++;
    return true;
  }

  public synchronized void onClosed(InetSocketAddress caller) {
    open.computeIfPresent(caller.getAddress(), (address, count) -> count > 1 ? count - 1 : null);
    all--;
  }
}
