package dev.primacy.core;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives each test server a port that stays free while the server is stopped. The kernel assigns
 * only higher ports by itself. Other JVMs skip a port whose UDP twin is bound.
 */
public final class TestPorts {

  private static final int HIGHEST = 32_767;
  private static final List<DatagramSocket> RESERVED = new ArrayList<>();
  private static int next = 24_000;

  private TestPorts() {}

  /** Returns a port on loopback, and reserves it until this JVM ends. */
  public static synchronized int reserve() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    while (next <= HIGHEST) {
      int port = next++;
      try {
        RESERVED.add(new DatagramSocket(port, loopback));
        new ServerSocket(port, 1, loopback).close();
        return port;
      } catch (BindException _) {
        // It is taken, so the next one is tried.
      }
    }
    throw new IOException("no port up to " + HIGHEST + " is free on loopback");
  }
}
