package dev.primacy.chaos;

import dev.primacy.harness.SetupCommand;
import java.util.List;
import java.util.UUID;

/** A firewall rule for the packets of one port on the loopback interface. */
record PacketFilter(String table) implements AutoCloseable {

  private static final String REFUSE =
      "tcp dport @ports tcp flags & (syn | ack) == syn reject with tcp reset";

  /** Refuses new connections, as the playbook patch does it. */
  static PacketFilter drain(int port) {
    return add(port, REFUSE);
  }

  /** Refuses new connections to one address, as a host without its server does. */
  static PacketFilter refuse(String host, int port) {
    return add(port, "ip daddr " + host + " " + REFUSE);
  }

  /** Drops all that is sent to this address, as a lost host does. */
  static PacketFilter silence(String host, int port) {
    return add(port, "ip daddr " + host + " tcp dport @ports drop");
  }

  /** Drops the packets of the connections from these ports, and lets new connections pass. */
  static PacketFilter forget(int port, List<String> clientPorts) {
    String clients = "{ " + String.join(", ", clientPorts) + " }";
    return add(
        port,
        "tcp dport @ports tcp sport %1$s drop; iif lo tcp sport @ports tcp dport %1$s drop"
            .formatted(clients));
  }

  // The port's entry expires, in case the test is killed.
  private static PacketFilter add(int port, String rule) {
    String table = "inet primacy_test_" + UUID.randomUUID().toString().replace("-", "");
    SetupCommand.require(
        List.of(
            "nft",
            """
            table %s {
              set ports { type inet_service; timeout 2m; elements = { %d }; }
              chain input {
                type filter hook input priority -10
                iif lo %s
              }
            }
            """
                .formatted(table, port, rule)),
        "");
    return new PacketFilter(table);
  }

  @Override
  public void close() {
    SetupCommand.require(List.of("nft", "delete table " + table), "");
  }
}
