package dev.primacy.cli.inspect;

import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.output.TopologyText;
import dev.primacy.client.TopologyClient;
import dev.primacy.client.TopologyMessageWriter;
import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code topology} command: shows the topology that applications and poolers receive. */
@Command(
    name = "topology",
    description =
        "Shows the primary, its epoch and the nodes for reads, as applications receive them.")
public final class TopologyCommand extends FormattedCommand {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters.")
  private @Nullable String cluster;

  @Option(
      names = {"-w", "--watch"},
      description = "Keep running, and print each change.")
  private boolean watch;

  TopologyCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String wanted = cluster == null ? "" : cluster;
    // Fetch the topology even with --watch, because the watch would wait forever for a cluster that
    // does not exist.
    GetTopologyResponse now = managers.fetchTopology(wanted);
    if (watch) {
      managers.close(); // the subscription has connections of its own
      watch(managers.addresses(), wanted);
    } else {
      print(now, () -> TopologyText.format(now.getClustersList(), remote.terminalCapabilities()));
    }
  }

  private void watch(List<Address> addresses, String wanted) {
    TopologyClient.Builder builder =
        TopologyClient.at(addresses.stream().map(Address::toString).toArray(String[]::new));
    remote.openCertificate().ifPresent(builder::tls);
    try (TopologyClient client = (wanted.isEmpty() ? builder : builder.cluster(wanted)).connect();
        TopologyClient.Listening _ =
            client.listen(topology -> print(TopologyMessageWriter.write(topology)))) {
      followUntilNobodyReads(client);
    }
  }

  private void print(dev.primacy.api.v1.Topology topology) {
    String text =
        format.renderEvent(
            topology,
            () -> List.of(TopologyText.formatLine(topology, remote.terminalCapabilities())));
    context.out().println(text);
    context.out().flush();
  }

  /**
   * Reports when the connection to the managers is lost or restored, until the output is closed.
   */
  private void followUntilNobodyReads(TopologyClient client) {
    Optional<String> before = Optional.empty();
    while (!context.out().checkError()) {
      Optional<String> manager = client.manager();
      if (before.isPresent() && manager.isEmpty()) {
        context.printMessage(
            "no manager answers, so the topology above may be out of date: "
                + client.lastProblem().orElse("the stream ended"));
      } else if (before.isEmpty() && manager.isPresent()) {
        context.printMessage("receiving the topology from manager " + manager.get());
      }
      before = manager;
      try {
        Thread.sleep(POLL_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
