package dev.primacy.harness;

import dev.primacy.core.id.Address;
import dev.primacy.harness.HostNetworkNamespaces.Cut;
import dev.primacy.localcluster.HostPlacement;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives the simulated hosts names, which a dnsmasq beside the caller resolves.
 *
 * <p>All namespaces share the machine's {@code resolv.conf}, so a rule sends their queries to this
 * server. A file of their own would need mount namespaces, which would keep the disks of a host
 * mounted after its power loss.
 */
public final class NameServer implements HostPlacement, AutoCloseable {
  private static final String REDIRECT =
      """
      table ip names {
        chain output { type nat hook output priority -100; udp dport 53 dnat to %s; }
        chain source { type nat hook postrouting priority 100; udp dport 53 masquerade; }
      }
      """
          .formatted(HostNetworkNamespaces.CALLER);

  private final HostNetworkNamespaces networks;
  private final List<Process> processes = new ArrayList<>();

  public NameServer(HostNetworkNamespaces networks) {
    this.networks = networks;
  }

  public void start(Path log) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                ProgramRunner.find("dnsmasq").orElseThrow().toString(),
                "--no-daemon",
                "--conf-file=/dev/null",
                "--no-resolv",
                "--no-hosts",
                "--local=/#/"));
    redirectQueries(List.of(), "hosts");
    for (int host = 0; host < networks.countHosts(); host++) {
      redirectQueries(networks.commandPrefix(host), "eth0");
      command.add("--host-record=" + formatName(host) + "," + networks.address(host, 53).host());
    }
    processes.add(new ProgramRunner(command).start(log));
  }

  /** The machine's own name server may have any address, also one on loopback. */
  private static void redirectQueries(List<String> prefix, String link) {
    String script =
        "ip route add default dev %1$s && echo 1 > /proc/sys/net/ipv4/conf/%1$s/route_localnet && nft -f -"
            .formatted(link);
    SetupCommand.require(
        Stream.concat(prefix.stream(), Stream.of("sh", "-c", script)).toList(), REDIRECT);
  }

  private static String formatName(int host) {
    return "host" + host + ".primacy.test";
  }

  @Override
  public Address address(int host, int port) {
    return new Address(formatName(host), port);
  }

  @Override
  public List<String> commandPrefix(int host) {
    return networks.commandPrefix(host);
  }

  /** Drops the queries of all hosts. The caller still gets answers. */
  public Cut silence() {
    SetupCommand.require(
        List.of("nft", "-f", "-"),
        "table ip silence { chain input { type filter hook input priority 0; iif != lo udp dport 53 drop; }; }");
    return () -> SetupCommand.require(List.of("nft", "delete", "table", "ip", "silence"), "");
  }

  @Override
  public void close() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }
}
