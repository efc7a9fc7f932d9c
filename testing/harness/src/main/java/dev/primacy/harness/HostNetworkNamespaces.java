package dev.primacy.harness;

import dev.primacy.api.TcpLimits;
import dev.primacy.core.id.Address;
import dev.primacy.localcluster.HostPlacement;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A network of simulated hosts on this machine. Each host is a network namespace, and all are
 * connected by one bridge in {@link OwnNetwork}. A host that is cut off neither refuses connections
 * nor answers.
 */
public final class HostNetworkNamespaces implements HostPlacement, AutoCloseable {

  private static final String BRIDGE = "hosts";
  private static final String NETWORK = "10.77.0.";
  static final String CALLER = NETWORK + "1";
  private static final int FIRST = 11;
  private static final String CONNECTION_TO_HOST = "tcp dport . ip saddr . tcp sport";
  private static final String CONNECTION_FROM_HOST = "tcp sport . ip daddr . tcp dport";
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** Which packets are dropped, as seen from the host. */
  public enum Direction {
    IN("chain input { type filter hook input priority 0; policy drop; iif lo accept; }"),
    OUT("chain output { type filter hook output priority 0; policy drop; oif lo accept; }"),
    BOTH(IN.chains + "\n" + OUT.chains),
    /** Only the caller still reaches the host, like a client in the same rack. */
    OTHER_HOSTS(
        "chain input { type filter hook input priority 0; policy drop; iif lo accept; ip saddr "
            + NETWORK
            + "1 accept; }\n"
            + "chain output { type filter hook output priority 0; policy drop; oif lo accept; ip daddr "
            + NETWORK
            + "1 accept; }"),
    /** Only attempts to connect to PostgreSQL; existing connections go on. */
    CONNECTIONS_TO_POSTGRES(
        "chain input { type filter hook input priority 0; policy accept; iif lo accept;"
            + " tcp dport 15431-15439 tcp flags & (syn | ack) == syn drop; }"),
    /** Only attempts to connect to the host, at any port. */
    CONNECTIONS_IN(
        "chain input { type filter hook input priority 0; iif lo accept;"
            + " tcp flags & (syn | ack) == syn drop; }"),
    /** Only the host's own attempts to connect. It drops their answers, so they time out. */
    CONNECTIONS_OUT(
        "chain input { type filter hook input priority 0; iif lo accept;"
            + " tcp flags & (syn | ack) == (syn | ack) drop; }");

    private final String chains;

    Direction(String chains) {
      this.chains = chains;
    }
  }

  /** An interruption of the network, which ends when it is closed. */
  public interface Cut extends AutoCloseable {
    @Override
    void close();
  }

  /** One process for each host. The host's namespace exists as long as its process. */
  private final List<Process> holders = new ArrayList<>();

  private final List<String> ports = new ArrayList<>();
  private final Path namespace = namespaceOfThread();
  private boolean closed;

  private HostNetworkNamespaces() {}

  /** Creates {@code hosts} hosts. The process must have entered {@link OwnNetwork} before. */
  public static HostNetworkNamespaces make(int hosts) {
    HostNetworkNamespaces networks = new HostNetworkNamespaces();
    try {
      here("ip", "link", "add", BRIDGE, "type", "bridge");
      here("ip", "address", "add", NETWORK + "1/24", "dev", BRIDGE);
      here("ip", "link", "set", BRIDGE, "up");
      for (int host = 0; host < hosts; host++) {
        networks.add(host);
      }
      return networks;
    } catch (RuntimeException e) {
      networks.close();
      throw e;
    }
  }

  private void add(int host) {
    Process holder = hold();
    holders.add(holder);
    String port = "host" + host;
    String pid = Long.toString(holder.pid());
    here("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", pid);
    ports.add(port);
    here("ip", "link", "set", port, "master", BRIDGE, "up");
    at(host, "ip", "link", "set", "lo", "up");
    at(host, "ip", "address", "add", ip(host) + "/24", "dev", "eth0");
    at(host, "ip", "link", "set", "eth0", "up");
  }

  private static Process hold() {
    try {
      Process holder = new ProgramRunner(List.of("unshare", "--net", "sleep", "infinity")).start();
      Path here = namespaceOfThread();
      Path there = Path.of("/proc/" + holder.pid() + "/ns/net");
      long deadline = System.nanoTime() + LIMIT.toNanos();
      while (Files.readSymbolicLink(there).equals(here)) {
        if (!holder.isAlive() || deadline - System.nanoTime() < 0) {
          throw new IllegalStateException("no network namespace for a host");
        }
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
      return holder;
    } catch (IOException e) {
      throw new IllegalStateException("no network namespace for a host", e);
    }
  }

  private static Path namespaceOfThread() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/thread-self/ns/net"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String ip(int host) {
    return NETWORK + (FIRST + host);
  }

  public int countHosts() {
    return holders.size();
  }

  @Override
  public Address address(int host, int port) {
    return new Address(ip(host), port);
  }

  @Override
  public List<String> commandPrefix(int host) {
    return List.of("nsenter", "--net=/proc/" + holders.get(host).pid() + "/ns/net", "--");
  }

  /** Gives the hosts and the caller the kernel setting of the playbooks. */
  public void limitRetransmissions() {
    String script =
        "echo %d > /proc/sys/net/ipv4/tcp_retries2".formatted(TcpLimits.MAX_RETRANSMISSIONS);
    here("sh", "-c", script);
    IntStream.range(0, countHosts()).forEach(host -> at(host, "sh", "-c", script));
  }

  /** Returns all processes that run on a host, including those whose parent has ended. */
  public List<ProcessHandle> listProcesses(int host) {
    long holder = holders.get(host).pid();
    Optional<Path> wanted = findNamespace(holder);
    return ProcessHandle.allProcesses()
        .filter(process -> process.pid() != holder)
        .filter(process -> wanted.isPresent() && findNamespace(process.pid()).equals(wanted))
        .toList();
  }

  /** Kills all processes of a host, and waits until they have ended. */
  public void killProcesses(int host) {
    for (var left = listProcesses(host); !left.isEmpty(); left = listProcesses(host)) {
      left.forEach(ProcessHandle::destroyForcibly);
    }
  }

  private static Optional<Path> findNamespace(long pid) {
    try {
      return Optional.of(Files.readSymbolicLink(Path.of("/proc/" + pid + "/ns/net")));
    } catch (IOException e) {
      return Optional.empty(); // the process has ended
    }
  }

  /** Drops a host's packets in the given direction, except those within the host. */
  public Cut cut(int host, Direction direction) {
    return filter(host, "cut", direction.chains);
  }

  /** Drops this share of the packets that come to a host, at random, as a bad cable does. */
  public Cut losePackets(int host, int percent) {
    return filter(
        host,
        "loss",
        "chain input { type filter hook input priority 0; iif lo accept; numgen random mod 100 < %d drop; }"
            .formatted(percent));
  }

  /**
   * Drops all further packets of the connections that the host has now, as a stateful firewall does
   * after a restart. New connections work.
   */
  public Cut forgetConnections(int host) {
    String connections = formatConnections(host);
    if (connections.isEmpty()) {
      return () -> {};
    }
    return filterLink(
        host,
        "forgotten",
        CONNECTION_TO_HOST + " { " + connections + " } drop;",
        CONNECTION_FROM_HOST + " { " + connections + " } drop;");
  }

  /**
   * Drops all further packets of each connection of the host that has had none for this time, as a
   * stateful firewall or a NAT gateway does.
   */
  public Cut forgetIdleConnections(int host, Duration timeout) {
    String connections = formatConnections(host);
    String declarations =
        """
        set known { typeof %1$s; flags dynamic, timeout; timeout %3$ds; %4$s }
        chain admit_to_host { tcp flags syn update @known { %1$s }; %1$s != @known drop; update @known { %1$s }; }
        chain admit_from_host { tcp flags syn update @known { %2$s }; %2$s != @known drop; update @known { %2$s }; }
        """
            .formatted(
                CONNECTION_TO_HOST,
                CONNECTION_FROM_HOST,
                timeout.toSeconds(),
                connections.isEmpty() ? "" : "elements = { " + connections + " };");
    return filterLink(host, "idle", declarations, "jump admit_to_host;", "jump admit_from_host;");
  }

  /** Returns the host's open connections with others, as elements of an nft set. */
  private String formatConnections(int host) {
    List<String> command = new ArrayList<>(commandPrefix(host));
    command.addAll(List.of("ss", "-Htn", "state", "established"));
    return ProgramRunner.run(command, "", LIMIT)
        .output()
        .lines()
        .map(line -> line.replaceAll("\\[::ffff:|]", "").strip().split("[\\s:]+"))
        .filter(columns -> columns[4].startsWith(NETWORK) && !columns[4].equals(ip(host)))
        .map(columns -> columns[3] + " . " + columns[4] + " . " + columns[5])
        .collect(Collectors.joining(", "));
  }

  /**
   * Drops the packets of more than 1,400 bytes between this host and the other hosts, as a tunnel
   * with too small an MTU does if ICMP is filtered. The caller still reaches the host.
   */
  public Cut loseLargePackets(int host) {
    // Otherwise the kernel passes many segments through a virtual link as one packet.
    limitSegmentsPerPacket(1);
    String rule = "ip %s != " + NETWORK + "1 meta length > 1400 drop;";
    Cut filter = filterLink(host, "large", rule.formatted("saddr"), rule.formatted("daddr"));
    return () -> {
      filter.close();
      limitSegmentsPerPacket(65535);
    };
  }

  private void limitSegmentsPerPacket(int segments) {
    for (int host = 0; host < holders.size(); host++) {
      at(host, "ip", "link", "set", "eth0", "gso_max_segs", Integer.toString(segments));
    }
  }

  /** Drops all packets between two hosts. Both still reach all others. */
  public Cut cutBetween(int host, int other) {
    return filterLink(
        host, "between", "ip saddr " + ip(other) + " drop;", "ip daddr " + ip(other) + " drop;");
  }

  private Cut filterLink(int host, String name, String toHost, String fromHost) {
    return filterLink(host, name, "", toHost, fromHost);
  }

  /**
   * Applies rules at the switch's end of a host's link. A rule in the host's own output chain would
   * tell its kernel that the packet was not sent, so that TCP would not back off.
   */
  private Cut filterLink(
      int host, String name, String declarations, String toHost, String fromHost) {
    String table = name + host;
    String rules =
        """
        table bridge %s {
          %s
          chain to_host { type filter hook postrouting priority 0; oifname "host%d" %s }
          chain from_host { type filter hook prerouting priority 0; iifname "host%d" %s }
        }
        """
            .formatted(table, declarations, host, toHost, host, fromHost);
    SetupCommand.require(List.of("nft", "-f", "-"), rules);
    return () -> here("nft", "delete", "table", "bridge", table);
  }

  /** Drops all packets on the host's link, as a switch does while it reboots. */
  public Cut cutLink(int host) {
    return filterLink(host, "link", "meta protocol ip drop;", "meta protocol ip drop;");
  }

  private Cut filter(int host, String table, String chains) {
    List<String> command = new ArrayList<>(commandPrefix(host));
    command.addAll(List.of("nft", "-f", "-"));
    SetupCommand.require(command, "table inet " + table + " {\n" + chains + "\n}\n");
    return () -> at(host, "nft", "delete", "table", "inet", table);
  }

  /**
   * Gives each zone a bridge of its own, far from the others. VDE's wirefilter delays the packets,
   * because not every kernel has netem. The caller is half as far from each zone.
   *
   * @param zones the zone of each host
   * @param directory for the sockets of VDE
   */
  public Cut spread(List<String> zones, Duration roundTrip, Path directory) throws IOException {
    List<Process> relays = new ArrayList<>();
    Cut end =
        () -> {
          IntStream.range(0, zones.size())
              .forEach(host -> here("ip", "link", "set", "host" + host, "master", BRIDGE));
          relays.forEach(Process::destroyForcibly);
        };
    try {
      for (String zone : zones.stream().distinct().toList()) {
        // A round trip passes the links of two zones, each in both directions.
        link(zone, roundTrip.dividedBy(4), directory, relays);
      }
      for (int host = 0; host < zones.size(); host++) {
        here("ip", "link", "set", "host" + host, "master", "zone-" + zones.get(host));
      }
      return end;
    } catch (IOException | RuntimeException e) {
      end.close();
      throw e;
    }
  }

  private static void link(String zone, Duration delay, Path directory, List<Process> relays)
      throws IOException {
    String bridge = "zone-" + zone;
    String inner = "inner-" + zone;
    String outer = "outer-" + zone;
    here("ip", "link", "add", bridge, "up", "type", "bridge");
    here("ip", "tuntap", "add", inner, "mode", "tap");
    here("ip", "tuntap", "add", outer, "mode", "tap");
    here("ip", "link", "set", inner, "master", bridge, "up");
    here("ip", "link", "set", outer, "master", BRIDGE, "up");
    // Both programs end when their input is closed, so they do not outlive this process.
    Path socket = directory.resolve(bridge);
    relays.add(
        new ProgramRunner(
                List.of("vde_switch", "--hub", "--tap", inner, "--sock", socket.toString()))
            .start());
    long deadline = System.nanoTime() + LIMIT.toNanos();
    while (!Files.exists(socket.resolve("ctl"))) {
      if (deadline - System.nanoTime() < 0) {
        throw new IllegalStateException("vde_switch has not started for zone " + zone);
      }
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
    relays.add(
        new ProgramRunner(
                List.of(
                    "wirefilter", "-v", socket + ":tap://" + outer, "-d", "" + delay.toMillis()))
            .start());
  }

  private static void here(String... command) {
    SetupCommand.require(List.of(command), "");
  }

  private void at(int host, String... command) {
    List<String> whole = new ArrayList<>(commandPrefix(host));
    whole.addAll(List.of(command));
    SetupCommand.require(whole, "");
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      try {
        // After a signal, a shutdown hook runs in the machine's namespace, and ours ends by itself.
        if (namespace.equals(namespaceOfThread())) {
          // A socket can keep a host's namespace and link alive, and the next network needs the
          // name.
          ports.forEach(port -> here("ip", "link", "delete", port));
          here("ip", "link", "delete", BRIDGE);
        }
      } finally {
        holders.forEach(Process::destroyForcibly);
      }
    }
  }
}
