package dev.primacy.harness;

import dev.primacy.harness.HostNetworkNamespaces.Cut;
import dev.primacy.harness.HostNetworkNamespaces.Direction;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** A fault of a real network, which drops packets in silence. It works under any failover tool. */
public enum NetworkFault {
  /** A firewall in front of the host restarts. New connections work. */
  FORGOTTEN_CONNECTIONS,
  ALL_CONNECTIONS_FORGOTTEN,
  /** A firewall in front of the host forgets each connection that is idle for 10 s. */
  IDLE_TIMEOUT,
  LOST_LARGE_PACKETS,
  NO_CONNECTIONS_IN,
  NO_CONNECTIONS_OUT,
  /** The host cannot reach the next host, but both reach all others. */
  PARTIAL_PARTITION,
  ALL_LINKS_DOWN;

  public Cut inject(HostNetworkNamespaces networks, int host) {
    return switch (this) {
      case FORGOTTEN_CONNECTIONS -> networks.forgetConnections(host);
      case ALL_CONNECTIONS_FORGOTTEN -> injectOnAll(networks, networks::forgetConnections);
      case IDLE_TIMEOUT -> networks.forgetIdleConnections(host, Duration.ofSeconds(10));
      case LOST_LARGE_PACKETS -> networks.loseLargePackets(host);
      case NO_CONNECTIONS_IN -> networks.cut(host, Direction.CONNECTIONS_IN);
      case NO_CONNECTIONS_OUT -> networks.cut(host, Direction.CONNECTIONS_OUT);
      case PARTIAL_PARTITION -> networks.cutBetween(host, (host + 1) % networks.countHosts());
      case ALL_LINKS_DOWN -> injectOnAll(networks, networks::cutLink);
    };
  }

  private static Cut injectOnAll(HostNetworkNamespaces networks, IntFunction<Cut> fault) {
    List<Cut> cuts = IntStream.range(0, networks.countHosts()).mapToObj(fault).toList();
    return () -> cuts.forEach(Cut::close);
  }
}
