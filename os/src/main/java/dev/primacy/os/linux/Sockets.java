package dev.primacy.os.linux;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads the kernel's tables of sockets. They may be long, so none is held in memory. */
public final class Sockets {

  private static final Path TABLES = Path.of("/proc/net");

  // The columns of the tables "tcp" and "tcp6".
  private static final int LOCAL_ADDRESS = 1;
  private static final int REMOTE_ADDRESS = 2;
  private static final int STATE = 3;
  private static final int QUEUES = 4;
  private static final int RETRANSMISSIONS = 6;
  private static final int PROBES = 8;
  private static final int INODE = 9;
  private static final String LISTEN = "0A";

  /** An outgoing connection. */
  public record TcpConnection(int localPort, InetSocketAddress peer) {}

  /** What a connection has sent since its peer last answered. Probes include keepalives. */
  public record Unanswered(int retransmissions, int probes) {}

  private Sockets() {}

  /** Returns those connections of this network namespace whose last packets are unanswered. */
  public static Map<TcpConnection, Unanswered> readUnanswered(List<TcpConnection> connections) {
    Map<String, TcpConnection> byEnds = new HashMap<>();
    connections.forEach(each -> byEnds.put(formatEnds(each), each));
    Map<TcpConnection, Unanswered> found = new HashMap<>();
    if (!connections.isEmpty()) {
      for (String[] row : listTcpRows(TABLES, Sockets::hasUnansweredPackets)) {
        String localPort = row[LOCAL_ADDRESS].split(":", -1)[1];
        TcpConnection connection = byEnds.get(localPort + " " + row[REMOTE_ADDRESS]);
        if (connection != null) {
          int retransmissions = Integer.parseInt(row[RETRANSMISSIONS], 16);
          found.put(connection, new Unanswered(retransmissions, Integer.parseInt(row[PROBES])));
        }
      }
    }
    return found;
  }

  private static boolean hasUnansweredPackets(String[] row) {
    return !row[RETRANSMISSIONS].equals("00000000") || !row[PROBES].equals("0");
  }

  // The kernel prints an address as numbers of 32 bits, in the processor's byte order.
  private static String formatEnds(TcpConnection connection) {
    StringBuilder text = new StringBuilder("%04X ".formatted(connection.localPort()));
    ByteBuffer address =
        ByteBuffer.wrap(connection.peer().getAddress().getAddress()).order(ByteOrder.nativeOrder());
    while (address.hasRemaining()) {
      text.append("%08X".formatted(address.getInt()));
    }
    return text.append(":%04X".formatted(connection.peer().getPort())).toString();
  }

  /** Whether the process listens on this TCP port, in the caller's network namespace. */
  public static boolean isListening(int pid, int port) {
    String suffix = ":%04X".formatted(port);
    return listTcpRows(pid, TABLES).stream()
        .anyMatch(row -> row[STATE].equals(LISTEN) && row[LOCAL_ADDRESS].endsWith(suffix));
  }

  /** Returns the bytes in the send queues of a process's TCP sockets. */
  public static long readUnsentBytes(int pid) {
    return listTcpRows(pid, RunningProcesses.toPath(pid, "net")).stream()
        .mapToLong(row -> Long.parseLong(row[QUEUES].split(":", -1)[0], 16))
        .sum();
  }

  /** Whether a Unix socket with this file name is open, in any directory. */
  public static boolean hasUnixSocket(String fileName) throws IOException {
    try (Stream<String> lines = Files.lines(TABLES.resolve("unix"), StandardCharsets.ISO_8859_1)) {
      return lines.anyMatch(line -> line.endsWith("/" + fileName));
    }
  }

  private static List<String[]> listTcpRows(int pid, Path tables) {
    Set<String> open = listOpenFiles(pid);
    return open.isEmpty()
        ? List.of()
        : listTcpRows(tables, row -> open.contains("socket:[" + row[INODE] + "]"));
  }

  private static List<String[]> listTcpRows(Path tables, Predicate<String[]> which) {
    List<String[]> rows = new ArrayList<>();
    for (String table : List.of("tcp", "tcp6")) {
      try (Stream<String> lines = Files.lines(tables.resolve(table), StandardCharsets.ISO_8859_1)) {
        lines
            .skip(1) // the heading
            .map(line -> line.strip().split(" +", -1))
            .filter(row -> row.length > INODE && which.test(row))
            .forEach(rows::add);
      } catch (IOException | UncheckedIOException e) {
        // The process has ended, or the host has no IPv6.
      }
    }
    return List.copyOf(rows);
  }

  private static Set<String> listOpenFiles(int pid) {
    Set<String> open = new HashSet<>();
    try {
      for (String descriptor : DurableFiles.listNames(RunningProcesses.toPath(pid, "fd"))) {
        RunningProcesses.readLink(pid, "fd/" + descriptor)
            .ifPresent(file -> open.add(file.toString()));
      }
    } catch (IOException e) {
      // The process has ended, or belongs to another user.
    }
    return open;
  }
}
