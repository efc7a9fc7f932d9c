package dev.primacy.pooler;

import dev.primacy.core.id.Address;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.Sysctl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The network as the pooler's host sees it. Each method may block; see {@link BackgroundCheck}. */
public final class PoolerHost {

  private static final int CONNECT_TIMEOUT_MILLIS = 5000;

  private PoolerHost() {}

  /**
   * Connects to the pooler's own port, because only root can see a drain in the firewall. It skips
   * a virtual IP address that is on another host now.
   */
  public static Optional<String> findClosedPort(String host, int port) {
    Optional<InetAddress> own = findOwnAddress(host);
    if (own.isEmpty()) {
      return Optional.empty();
    }
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(own.get(), port), CONNECT_TIMEOUT_MILLIS);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "%s takes no new connections (%s)"
              .formatted(new Address(replaceWildcard(host), port), FailureText.describe(e)));
    }
  }

  /** Returns where this host reaches a port that listens on {@code host}. */
  public static Optional<InetAddress> findOwnAddress(String host) {
    return resolve(replaceWildcard(host)).stream().filter(PoolerHost::isLocal).findFirst();
  }

  /**
   * Returns the address that applications use for a port that listens on {@code bound}. On a node's
   * host, it has the node's name, because certificates have that name.
   */
  static Optional<Address> findAddressForClients(Address bound, List<Address> nodes) {
    boolean isWildcard = !replaceWildcard(bound.host()).equals(bound.host());
    Predicate<InetAddress> isServed =
        isWildcard ? PoolerHost::isLocal : resolve(bound.host())::contains;
    return nodes.stream()
        .map(Address::host)
        .filter(node -> resolve(node).stream().anyMatch(isServed))
        .findFirst()
        .or(() -> isWildcard ? findHostName() : Optional.of(bound.host()))
        .map(host -> new Address(host, bound.port()));
  }

  private static Optional<String> findHostName() {
    try {
      return Optional.of(Sysctl.HOST.readHostName()).filter(name -> !name.isEmpty());
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static String replaceWildcard(String host) {
    return switch (host) {
      case "*", "0.0.0.0" -> "127.0.0.1";
      case "::" -> "::1";
      default -> host;
    };
  }

  /** Whether PgBouncer's {@code host} means the node's host. An empty one means a Unix socket. */
  public static boolean isSameHost(String host, String node) {
    if (host.equalsIgnoreCase(node)) {
      return true;
    }
    List<InetAddress> ofNode = resolve(node);
    if (host.isEmpty() || host.startsWith("/") || host.startsWith("@")) {
      return ofNode.stream().anyMatch(PoolerHost::isLocal);
    }
    List<InetAddress> ofHost = resolve(host);
    return ofHost.stream().anyMatch(ofNode::contains)
        || (ofHost.stream().anyMatch(resolve("localhost")::contains)
            && ofNode.stream().anyMatch(PoolerHost::isLocal));
  }

  private static List<InetAddress> resolve(String host) {
    try {
      return host.isEmpty() ? List.of() : List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  private static boolean isLocal(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException _) {
      return false;
    }
  }
}
