package dev.primacy.cli.daemon;

import dev.primacy.agent.loop.HostShutdown;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.config.HostConfiguration;
import dev.primacy.cli.logging.ProcessLog;
import dev.primacy.manager.Manager;
import dev.primacy.manager.config.BuildVersion;
import dev.primacy.manager.config.ManagerSettings;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code manager} command: runs the manager of this host until SIGTERM. */
@Command(
    name = "manager",
    mixinStandardHelpOptions = true,
    description = {
      "Runs the manager of this host in the foreground. It logs to standard error.",
      "SIGTERM stops the manager; the databases continue to run."
    })
public final class ManagerCommand implements Runnable {

  @Mixin private final ConfigOption config = new ConfigOption();

  private final CommandContext context;

  ManagerCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    DaemonCommand.startLog(config.file(), context);
    ManagerSettings settings =
        DaemonCommand.requireValidSettings(
            HostConfiguration.readManagerSettings(config.file(), context.environment()), context);

    ProcessLog.setThreadContext("", settings.id().name());
    DaemonCommand.run(() -> run(settings));
  }

  private static String run(ManagerSettings settings) throws IOException {
    Logger logger = LoggerFactory.getLogger(ManagerCommand.class);
    AtomicReference<@Nullable Manager> running = new AtomicReference<>();
    DaemonCommand.closeOnSignal(() -> stop(running));
    Runnable onLoopPass = SystemdNotifier.ofProcess(1).createLoopHeartbeat(0);
    while (true) {
      Manager manager = Manager.start(settings, onLoopPass);
      running.set(manager);
      logger.info(
          "manager {} (version {}) listens on {}",
          settings.id(),
          BuildVersion.TEXT,
          settings.self().api());
      Manager.End end = manager.ended().join();
      if (!end.startsAgain()) {
        return "the manager exited: " + end.reason();
      }
      logger.warn("manager {} no longer takes part in the group: {}", settings.id(), end.reason());
      close(running);
    }
  }

  private static void stop(AtomicReference<@Nullable Manager> running) {
    Manager manager = running.get();
    if (manager != null && HostShutdown.isUnderWay()) {
      manager.prepareHostShutdown();
    }
    close(running);
  }

  private static void close(AtomicReference<@Nullable Manager> running) {
    Manager manager = running.getAndSet(null);
    if (manager != null) {
      manager.close();
    }
  }
}
