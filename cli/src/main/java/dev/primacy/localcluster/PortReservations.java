package dev.primacy.localcluster;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves ports, so that clusters of this host never choose the same ones, even if they start at
 * the same moment. The processes of a cluster bind their TCP ports only later. So this class binds
 * the UDP ports with the same numbers, which nobody uses.
 */
final class PortReservations implements AutoCloseable {

  private final List<DatagramSocket> reserved = new ArrayList<>();

  /** Returns false if another cluster has reserved the port. */
  boolean reserve(int port) {
    try {
      reserved.add(new DatagramSocket(port, InetAddress.ofLiteral(Ports.LOOPBACK)));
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
