package dev.primacy.cli.daemon;

import dev.primacy.cli.config.HostConfiguration;
import java.nio.file.Path;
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
}
