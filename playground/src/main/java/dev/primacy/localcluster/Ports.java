package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Assigns loopback ports to the processes of a cluster that all run on this host. If a port is
 * taken, the next free one is used.
 */
final class Ports implements HostPlacement {

  // Higher ports may be taken by outgoing connections.
  private static final int MAX_PORT = 32_767;
  static final String LOOPBACK = "127.0.0.1";

  private final IntPredicate isFree;
  private final SortedSet<Integer> given = new TreeSet<>();

  Ports(IntPredicate isFree) {
    this.isFree = isFree;
  }

  /** Assigns ports that are free now, and reserves them. */
  static Ports ofThisHost(Reservations reservations) {
    return new Ports(port -> canBeBound(port) && reservations.reserve(port));
  }

  @Override
  public Address address(int host, int port) {
    return allocate(port + host);
  }

  @Override
  public List<String> commandPrefix(int host) {
    return List.of();
  }

  Address allocate(int preferred) {
    for (int port = preferred; port <= MAX_PORT; port++) {
      if (!given.contains(port) && isFree.test(port)) {
        given.add(port);
        return new Address(LOOPBACK, port);
      }
    }
    throw new CommandFailure(
        Exit.FAILED, "no port from %d to %d is free on loopback".formatted(preferred, MAX_PORT));
  }

  static boolean canBeBound(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.ofLiteral(LOOPBACK))) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Reserves ports, so that clusters of this host never choose the same ones, even if they start at
   * the same moment. The processes of a cluster bind their TCP ports only later. So this class
   * binds the UDP ports with the same numbers, which nobody uses.
   */
  static final class Reservations implements AutoCloseable {

    private final List<DatagramSocket> reserved = new ArrayList<>();

    /** Returns false if another cluster has reserved the port. */
    boolean reserve(int port) {
      try {
        reserved.add(new DatagramSocket(port, InetAddress.ofLiteral(LOOPBACK)));
        return true;
      } catch (IOException e) {
        return false;
      }
    }

    @Override
    public void close() {
      reserved.forEach(DatagramSocket::close);
    }
  }
}
