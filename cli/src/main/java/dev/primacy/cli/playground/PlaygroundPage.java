package dev.primacy.cli.playground;

import dev.primacy.cli.inspect.PageCommand;
import dev.primacy.core.id.Address;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.ports.HttpPort;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;

/** Serves the read-only status page to a browser, which has no certificate for the managers. */
final class PlaygroundPage {

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

  private PlaygroundPage() {}

  /** Serves the page until this process ends, and returns its URL. */
  static String serve(Address address, LocalClusterLayout plan) {
    ManagerClient managers =
        new ManagerClient(plan.managerAddresses(), ANSWER_TIMEOUT, plan.openOperatorCertificate());
    try {
      var _ =
          HttpPort.openToAll(
              new InetSocketAddress(address.host(), address.port()),
              Optional.empty(),
              PageCommand.createPage(managers));
      return "http://" + address + "/";
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED,
          "cannot serve the status page on %s: %s; start the playground again"
              .formatted(address, e.getMessage()));
    }
  }
}
