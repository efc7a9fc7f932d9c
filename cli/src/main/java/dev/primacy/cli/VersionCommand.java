package dev.primacy.cli;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.manager.config.BuildVersion;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** The {@code version} command: prints the version of Primacy and of Java. */
@Command(
    name = "version",
    mixinStandardHelpOptions = true,
    description = "Prints the version of Primacy and of Java.")
final class VersionCommand implements Runnable, IVersionProvider {

  private final CommandContext context;

  VersionCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    context.out().println(formatVersion());
  }

  @Override
  public String[] getVersion() {
    return new String[] {formatVersion()};
  }

  private static String formatVersion() {
    return "primacy %s (Java %s)".formatted(BuildVersion.TEXT, Runtime.version());
  }
}
