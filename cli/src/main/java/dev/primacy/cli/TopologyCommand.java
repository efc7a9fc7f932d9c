package dev.primacy.cli;

import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.cli.output.Format;
import dev.primacy.cli.output.TopologyText;
import dev.primacy.client.TopologyClient;
import dev.primacy.client.TopologyMessageWriter;
import dev.primacy.core.cluster.Address;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code topology} command: shows the topology that applications and poolers receive. */
@Command(
    name = "topology",
    mixinStandardHelpOptions = true,
    description =
        "Shows the primary, its epoch and the nodes for reads, as applications receive them.")
final class TopologyCommand implements Runnable {

  private static final Duration LOOK = Duration.ofMillis(500);

  @Mixin private RemoteOptions remote;
  @Mixin private RemoteOptions.OutputOption output;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters.")
  private @Nullable String cluster;

  @Option(names = "--watch", description = "Keep running, and print each change.")
  private boolean watch;

  private final CommandContext shell;

  TopologyCommand(CommandContext shell) {
    this.shell = shell;
    this.remote = new RemoteOptions(shell);
    this.output = new RemoteOptions.OutputOption();
  }

  @Override
  public void run() {
    String wanted = cluster == null ? "" : cluster;
    GetTopologyResponse now;
    List<Address> addresses;
    try (ManagerClient managers = remote.connect()) {
      // With --watch too: it would wait forever for a cluster that does not exist.
      now = managers.topology(wanted);
      addresses = managers.addresses();
    }
    if (watch) {
      watch(addresses, wanted);
    } else {
      shell
          .out()
          .println(
              output
                  .format()
                  .text(now, () -> TopologyText.of(now.getClustersList(), remote.style())));
    }
  }

  private void watch(List<Address> addresses, String wanted) {
    TopologyClient.Builder builder =
        TopologyClient.at(addresses.stream().map(Address::toString).toArray(String[]::new));
    remote.certificate().ifPresent(builder::tls);
    try (TopologyClient client = (wanted.isEmpty() ? builder : builder.cluster(wanted)).connect();
        TopologyClient.Listening _ =
            client.listen(topology -> print(TopologyMessageWriter.of(topology)))) {
      followUntilNobodyReads(client);
    }
  }

  private void print(dev.primacy.api.v1.Topology topology) {
    String text =
        output.format().text(topology, () -> List.of(TopologyText.line(topology, remote.style())));
    // One line for each change, so that a shell can read it.
    shell.out().println(output.format() == Format.JSON ? text.replaceAll("\n *", "") : text);
    shell.out().flush();
  }

  /**
   * Reports when the connection to the managers is lost or restored, until the output is closed.
   */
  private void followUntilNobodyReads(TopologyClient client) {
    Optional<String> before = Optional.empty();
    while (!shell.out().checkError()) {
      Optional<String> manager = client.manager();
      if (before.isPresent() && manager.isEmpty()) {
        shell.say(
            "no manager answers, so the topology above may be out of date: "
                + client.trouble().orElse("the stream ended"));
      } else if (before.isEmpty() && manager.isPresent()) {
        shell.say("receiving the topology from manager " + manager.get());
      }
      before = manager;
      try {
        Thread.sleep(LOOK);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
