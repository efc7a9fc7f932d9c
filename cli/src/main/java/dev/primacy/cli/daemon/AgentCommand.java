package dev.primacy.cli.daemon;

import dev.primacy.agent.AgentSettings;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.config.ConfigurationProblem;
import dev.primacy.cli.config.HostConfiguration;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code agent} command: runs the agents of this host until SIGTERM. */
@Command(
    name = "agent",
    mixinStandardHelpOptions = true,
    description = {
      "Runs the agents of this host in the foreground. They log to standard error.",
      "SIGTERM stops the agents; PostgreSQL continues to run. But if systemd shuts the host down,",
      "another node becomes primary first, and PostgreSQL stops.",
      "SIGHUP makes them read the file again, and apply changed parameters and client rules."
    })
public final class AgentCommand implements Runnable {

  private static final Logger LOGGER = LoggerFactory.getLogger(AgentCommand.class);

  @Mixin private final ConfigOption config = new ConfigOption();

  private final CommandContext context;

  AgentCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    DaemonCommand.startLog(config.file(), context);
    List<AgentSettings> all =
        DaemonCommand.settings(
            HostConfiguration.agents(config.file(), context.environment()), context);

    DaemonCommand.run(() -> run(all));
  }

  private String run(List<AgentSettings> all) throws IOException {
    List<RunningAgent> agents = new CopyOnWriteArrayList<>();
    SystemdNotifier systemd = SystemdNotifier.ofProcess(all.size());
    for (AgentSettings settings : all) {
      RunningAgent agent =
          RunningAgent.start(settings, systemd.loop(agents.size()), () -> reload(agents));
      agents.add(agent);
      DaemonCommand.closeOnSignal(agent::stop);
    }
    if (agents.size() == 1) {
      agents.getFirst().serveHealthOnLoopback();
    }
    ReloadSignal.onSignal(() -> reload(agents));
    // If one agent ends, the process ends, so that its service manager restarts all of them.
    return "the agent ended: "
        + CompletableFuture.anyOf(
                agents.stream().map(RunningAgent::ended).toArray(CompletableFuture[]::new))
            .join();
  }

  /** Reads the file again. With any mistake in it, nothing changes. */
  private synchronized void reload(List<RunningAgent> agents) {
    switch (HostConfiguration.agents(config.file(), context.environment())) {
      case HostConfiguration.Result.Good<List<AgentSettings>>(List<AgentSettings> all) -> {
        DaemonCommand.startLog(config.file(), context);
        agents.forEach(agent -> agent.reconfigure(all));
      }
      case HostConfiguration.Result.Bad<List<AgentSettings>>(
              List<ConfigurationProblem> problems) -> {
        String problem = "nothing of it applies, because of a mistake: " + problems.getFirst();
        agents.forEach(agent -> agent.refuseConfiguration(problem));
        problems.stream().skip(1).forEach(other -> LOGGER.warn("another mistake: {}", other));
      }
    }
  }
}
