package dev.primacy.chaos;

import dev.primacy.harness.SetupCommand;
import java.util.List;

/** A port on the loopback address that refuses new connections, as the playbook patch does it. */
record DrainedPort(String table) implements AutoCloseable {

  static DrainedPort drain(int port) {
    String table = "inet primacy_test_" + port;
    SetupCommand.require(
        List.of(
            "nft",
            """
            table %s {
              set ports { type inet_service; timeout 2m; elements = { %d }; }
              chain input {
                type filter hook input priority -10
                iif lo tcp dport @ports tcp flags & (syn | ack) == syn reject with tcp reset
              }
            }
            """
                .formatted(table, port)),
        "");
    return new DrainedPort(table);
  }

  @Override
  public void close() {
    SetupCommand.require(List.of("nft", "delete table " + table), "");
  }
}
