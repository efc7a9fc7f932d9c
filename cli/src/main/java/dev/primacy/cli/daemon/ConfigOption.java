package dev.primacy.cli.daemon;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** The option of all commands that read the configuration file of their host. */
final class ConfigOption {

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "The configuration file of this host. Default: ${DEFAULT-VALUE}.")
  private Path file = HostConfiguration.DEFAULT_FILE;

  Path file() {
    return file;
  }

  /**
   * Returns this host's node of a cluster. It runs no program.
   *
   * @param cluster may be empty if the host has only one node
   * @param place where the command takes the cluster's name
   */
  AgentSettings readNode(String cluster, String place, CommandContext context) {
    List<AgentSettings> all =
        DaemonCommand.requireValidSettings(
            HostConfiguration.readAgentSettingsWithoutPrograms(file, context.environment()),
            context);
    List<AgentSettings> named =
        all.stream()
            .filter(node -> cluster.isEmpty() || node.cluster().name().equals(cluster))
            .toList();
    if (named.size() != 1) {
      throw new CommandFailure(
          Exit.USAGE,
          "name one of these clusters %s: %s"
              .formatted(place, all.stream().map(AgentSettings::cluster).toList()));
    }
    return named.getFirst();
  }
}
