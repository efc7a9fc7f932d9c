package dev.primacy.cli.playground;

import dev.primacy.cli.command.CommandContext;
import dev.primacy.localcluster.OsUser;
import dev.primacy.localcluster.PlaygroundCleaner;
import dev.primacy.localcluster.PlaygroundDiscoveryDirectory;
import dev.primacy.localcluster.StartupCacheTraining;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The {@code rehearse} command: creates start-up caches for the JVM, which make the first failover
 * faster. The list of commands leaves it out: the packages run it, and a manager or an agent names
 * it if its cache is missing.
 */
@Command(
    name = "rehearse",
    hidden = true,
    mixinStandardHelpOptions = true,
    description = {
      "Makes the first failover of managers and agents faster.",
      "It runs a failover in a small test cluster on this host, and saves what the JVM learned for"
          + " all processes that start later.",
      "Run it once after each upgrade of Primacy or Java, as the owner of the installation."
    })
public final class RehearseCommand implements Runnable {

  @Mixin private LocalOptions where = new LocalOptions();

  private final CommandContext context;

  RehearseCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    context.progress().run("making the start-up caches", this::rehearse);
  }

  private void rehearse() {
    Path programs = where.requirePostgres();
    OsUser user = OsUser.forCaller();
    PlaygroundDiscoveryDirectory markers = PlaygroundDiscoveryDirectory.of(context.environment());
    PlaygroundCleaner.clean(markers, user, this::print);
    StartupCacheTraining.run(markers, where::chooseDirectory, programs, user, this::print);
  }

  private void print(String line) {
    context.out().println(line);
    context.out().flush();
  }
}
