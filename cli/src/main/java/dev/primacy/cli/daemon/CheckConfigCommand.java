package dev.primacy.cli.daemon;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code check-config} command: finds mistakes in a file before a restart depends on it. */
@Command(
    name = "check-config",
    mixinStandardHelpOptions = true,
    description = {
      "Checks the configuration file of this host, and starts nothing. Exit code 78: it has mistakes.",
      "The installed PostgreSQL checks its parameters. Certificates and password files are not opened."
    })
public final class CheckConfigCommand implements Runnable {

  @Mixin private final ConfigOption config = new ConfigOption();

  private final CommandContext context;

  CheckConfigCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    List<ConfigurationProblem> problems =
        HostConfiguration.findProblems(config.file(), context.environment());
    if (!problems.isEmpty()) {
      problems.forEach(problem -> context.err().println(problem));
      throw new CommandFailure(
          Exit.CONFIGURATION, "correct the file (see above) before a manager or an agent reads it");
    }
    context
        .out()
        .println(
            config.file() + " has no mistake; certificates and password files were not checked");
  }
}
