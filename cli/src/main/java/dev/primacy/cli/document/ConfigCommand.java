package dev.primacy.cli.document;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.api.v1.ChangeConfigurationRequest;
import dev.primacy.api.v1.GetConfigurationRequest;
import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.output.Format;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.document.Setting;
import dev.primacy.core.id.Names;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands that show and change the configuration of a cluster. */
@Command(
    name = "config",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = "Shows and changes the configuration of a cluster.",
    subcommands = {
      ConfigCommand.Show.class,
      ConfigCommand.SetKeys.class,
      ConfigCommand.UnsetKeys.class,
      EditCommand.class,
      ConfigCommand.Apply.class
    })
public final class ConfigCommand implements Runnable {

  @Override
  public void run() {
    throw new CommandFailure(
        Exit.USAGE, "a command is missing: primacy config show, set, unset, edit or apply");
  }

  static GetConfigurationResponse fetchConfiguration(ManagerClient managers, String cluster) {
    var request = GetConfigurationRequest.newBuilder().setCluster(cluster).build();
    return managers.queryLeader(o -> o.getConfiguration(request));
  }

  /** Returns the first word if it names a cluster and not a key. */
  private static Optional<String> findClusterName(List<String> words) {
    return Optional.of(words.getFirst()).filter(first -> words.size() > 1 && Names.isName(first));
  }

  @Command(
      name = "show",
      description =
          "Prints the configuration with its version and defaults, as config apply reads it.")
  static final class Show extends FormattedCommand {

    @Mixin private final ClusterParameter cluster = new ClusterParameter();

    Show(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      GetConfigurationResponse current =
          fetchConfiguration(managers, cluster.resolveName(managers));
      String text =
          format == Format.JSON
              ? DocumentWriter.formatJson(current)
              : DocumentWriter.formatYaml(current);
      // In the encoding of a locale such as C, some characters would be lost.
      context.out().writeBytes(text.getBytes(UTF_8));
    }
  }

  @Command(name = "set", description = "Changes some keys, and keeps all others.")
  static final class SetKeys extends ChangeCommand {

    @Parameters(
        arity = "1..*",
        paramLabel = "[CLUSTER] KEY=VALUE...",
        hideParamSyntax = true,
        description =
            "The cluster's name is needed only if there are several. For hba and ident, repeat the"
                + " key for each line; these replace all earlier lines.")
    private List<String> words = new ArrayList<>();

    SetKeys(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      Optional<String> named = findClusterName(words);
      List<Setting> settings =
          DocumentReader.parseArguments(words.subList(named.isPresent() ? 1 : 0, words.size()));
      previewAndApply(
          managers,
          ChangeConfigurationRequest.newBuilder()
              .setCluster(managers.resolveCluster(named).getCluster())
              .addAllSettings(DocumentReader.toRequestSettings(settings)));
    }
  }

  @Command(name = "unset", description = "Returns some keys, or whole sections, to their defaults.")
  static final class UnsetKeys extends ChangeCommand {

    @Parameters(
        arity = "1..*",
        paramLabel = "[CLUSTER] KEY...",
        hideParamSyntax = true,
        description = "The cluster's name is needed only if there are several.")
    private List<String> words = new ArrayList<>();

    UnsetKeys(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      if (words.size() == 1 && isCluster(managers, words.getFirst())) {
        throw new CommandFailure(
            Exit.USAGE, "a key is missing after the cluster's name, such as parameters.work_mem");
      }
      Optional<String> named =
          findClusterName(words)
              .filter(
                  first -> !ConfigurationKeys.isKeyOrSection(first) || isCluster(managers, first));
      previewAndApply(
          managers,
          ChangeConfigurationRequest.newBuilder()
              .setCluster(managers.resolveCluster(named).getCluster())
              .addAllUnset(words.subList(named.isPresent() ? 1 : 0, words.size())));
    }

    private static boolean isCluster(ManagerClient managers, String word) {
      return managers.fetchTopology("").getClustersList().stream()
          .anyMatch(c -> c.getCluster().equals(word));
    }
  }

  @Command(
      name = "apply",
      description = {
        "Replaces the configuration by a YAML file. Keys that it omits return to their defaults.",
        "If the file names a version, that must be the current one."
      })
  static final class Apply extends ChangeCommand {

    @Mixin private final ClusterParameter cluster = new ClusterParameter();

    @Option(
        names = {"-f", "--file"},
        required = true,
        paramLabel = "FILE",
        description = "The file, or - for standard input.")
    private String file = "";

    Apply(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      DocumentReader.Document document = DocumentReader.readFile(file);
      previewAndApply(managers, buildReplaceRequest(cluster.resolveName(managers), document));
    }
  }
}
